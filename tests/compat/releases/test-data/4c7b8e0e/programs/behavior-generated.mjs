// What `init --tls` generates, and a renewal near the end of the certificate authority.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createAuthority, issue, keyStoreOf, revocationList } from '@corral/server/authority';
import { day, show } from './common.mjs';

const corral = (line) =>
  spawnSync(process.execPath, ['../node_modules/@corral/cli/bin/corral.js', ...line.split(' ')]).status;
const has = (file, pattern) => pattern.test(readFileSync(`generated/${file}`, 'utf8'));

show('init', corral('init --tls --ensemble 3 --hosts a.invalid,b.invalid,c.invalid --dir generated'));
const opening = /^admin\.(serverAddress=0\.0\.0\.0|certificates=clients)/m;
show('the admin port is open to other machines', has('server-1/zoo.cfg', opening));
show('the README names the days of a client certificate', has('README.txt', /certs issue NAME .*--days/));
show('the manifest has a partition', has('kubernetes/corral.yaml', /partition: 0/));

const from = Date.now() - 990 * day;
const authority = await createAuthority(1000, from);
const server = await issue(authority, { name: 'server', hosts: ['127.0.0.1'], days: 1000 }, from);
mkdirSync('ending');
writeFileSync('ending/ca.key', authority.key);
writeFileSync('ending/ca.pem', authority.cert);
writeFileSync('ending/crl.pem', await revocationList(authority, []));
writeFileSync('ending/issued.pem', server.cert);
writeFileSync('ending/server.pem', keyStoreOf(server));
show('a renewal that extends nothing', corral('certs renew --dir ending'));
