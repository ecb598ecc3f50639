// One voter grows to three. The empty members vote for it only if it can read its onlyVoter.
import { show } from './common.mjs';
import { start, using } from './members.mjs';

if (process.argv[2] === 'write') {
  const member = await start('growing', 1, [1]);
  await using(member, (zk) => zk.create('/alone', 'kept'));
  await member.stop();
} else {
  const members = await Promise.all([1, 2, 3].map((sid) => start('growing', sid)));
  show('on a new member', await using(members[2], (zk) => zk.getText('/alone')));
  for (const member of members) await member.stop();
}
