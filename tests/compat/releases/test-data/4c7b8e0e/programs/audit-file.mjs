// `write`: ZooKeeper's audit file, with a success and a failure. `read`: a server continues it in the same format.
import { readFileSync } from 'node:fs';
import { outcome, show } from './common.mjs';
import { serving } from './serving.mjs';

const file = `${process.env.WORK}/audited/zookeeper_audit.log`;
const isReading = process.argv[2] === 'read';
const stored = isReading ? readFileSync(file, 'utf8') : '';

const options = { lines: ['audit.enable=true', `audit.file=${file}`], env: { TZ: 'Asia/Shanghai' } };
await serving('audited', options, async (zk) => {
  await zk.create('/audited');
  await outcome(zk.create('/audited'));
  await zk.setAcl('/audited', [{ scheme: 'world', id: 'anyone', perms: 31 }]);
  await zk.delete('/audited');
});

function showRecords(name, text) {
  for (const record of text.split('\n').filter((line) => line.includes('/audited')))
    show(name, record.replaceAll(/0x\w+/g, '0x').replace(/^\S+ \S+/, (time) => time.replaceAll(/\d/g, '0')));
}

if (isReading) {
  const text = readFileSync(file, 'utf8');
  show('the stored records are kept', text.startsWith(stored));
  showRecords('stored', stored);
  showRecords('added', text.slice(stored.length));
}
