// A standalone server in epoch 1 grows to three. Its logs are purged, so only its onlyVoter shows that it had that epoch alone.
import { cpSync } from 'node:fs';
import { show } from './common.mjs';
import { start, using } from './members.mjs';

if (process.argv[2] === 'write') {
  const filter = (path) => /(version-2|onlyVoter|snapshot\.1\w{8})$/.test(path);
  cpSync('purged/data/version-2', 'aged-growing/1/version-2', { recursive: true, filter });
} else {
  const members = await Promise.all([1, 2, 3].map((sid) => start('aged-growing', sid)));
  show('on a new member', await using(members[2], (zk) => zk.getText('/step')));
  for (const member of members) await member.stop();
}
