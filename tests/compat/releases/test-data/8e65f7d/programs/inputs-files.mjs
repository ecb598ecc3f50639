// Writes files as users and their scripts do.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { connect } from '@corral/client';
import { outcome, show } from './common.mjs';

const server = process.env.CORRAL_SERVER;
const annotated = { server, production: true, readOnly: false, labels: { team: 'shop' }, tags: ['eu'] };
writeFileSync('contexts.json', JSON.stringify({ contexts: { annotated, misspelled: { server, tsl: {} } } }));

const latin1 = {
  'comments.txn': '# René\nset /a y any # café\n',
  'extra-words.txn': 'set /a y any more\n',
  'latin1-value.txn': 'set /a "x #é"\n',
  'comments.yaml': '# René\ncorral: 1\nroot: /app\nnodes:\n- path: "" # café\n  data: y\n',
  'latin1-value.yaml': 'corral: 1\nroot: /app\nnodes:\n- path: ""\n  data: |\n    # café\n',
  'comments.scenario': '# René\nboot A B C # café\n',
};
for (const [name, text] of Object.entries(latin1)) writeFileSync(name, text, 'latin1');

const command = ['../node_modules/@corral/cli/bin/corral.js', '--timeout', '3m', 'export', '/a', '--as', 'ndjson'];
const lines = execFileSync(process.execPath, command, { stdio: 'pipe' }).toString().split('\n');
for (const word of ['secret', 'count'])
  writeFileSync(`without-${word}.ndjson`, lines.filter((line) => !line.includes(word)).join('\n'));

const { headers } = await fetch(`http://${process.env.ADMIN}/api/v1/node?path=/a`);
console.log('ETag', headers.get('etag'));
const open = async (address) => (await connect(address, { sessionTimeout: 600_000 })).close();
show('two chroots', await outcome(open(`${server}/a,${server}/a`)));
