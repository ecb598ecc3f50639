// Two members return to older copies, so the third gets a TRUNC and sets the end of its log aside.
import { cpSync, renameSync, rmSync } from 'node:fs';
import { show } from './common.mjs';
import { start, using } from './members.mjs';

const startAll = (sids) => Promise.all(sids.map((sid) => start('tail', sid)));

let members = await startAll([1, 2, 3]);
if (process.argv[2] === 'write') {
  for (const member of members) await using(member, (zk) => zk.put('/tail', 'shared'));
  for (const sid of [1, 2]) cpSync(`tail/${sid}/version-2`, `older-${sid}`, { recursive: true });
  await using(members[2], (zk) => zk.put('/tail', 'set aside'));
  for (const member of members) await member.stop();
  for (const sid of [1, 2]) {
    rmSync(`tail/${sid}/version-2`, { recursive: true });
    renameSync(`older-${sid}`, `tail/${sid}/version-2`);
  }
  members = await startAll([1, 2]);
  await using(members[0], (zk) => zk.create('/later'));
  members.push(await start('tail', 3));
}
show('served', await using(members[2], (zk) => zk.getText('/tail')));
for (const member of members) await member.stop();
