// Admin commands for a member without a quorum: the diagnosis, and overrides for the election guards.

import { embedded, historyFields, standalone, vote } from '@corral/member';
import type { ServerStatus } from '@corral/member';
import { formatZxid } from '@corral/protocol';
import type { Answer, Call } from './json.ts';

function initialize(facts: ServerStatus, query: Call['query']): Answer<'initialize'> {
  const { dry_run: dryRun = 'false', empty_observers: listed = '', ...unknown } = query;
  if (Object.keys(unknown).length > 0 || !/^(true|false)$/.test(dryRun) || !/^(\d+(,\d+)*)?$/.test(listed))
    return { error: 'expected only dry_run=true|false and empty_observers=ID,...' };
  const ensemble = facts.ensemble();
  if (ensemble === undefined) return standalone;
  const error = ensemble.guards.initialize(listed === '' ? [] : listed.split(',').map(Number), dryRun === 'true');
  return error === undefined ? { server_id: ensemble.sid } : { error };
}

function acceptConfig(facts: ServerStatus, query: Call['query'], describe: Call['describe']): Answer<'accept_config'> {
  const { version = '', ...unknown } = query;
  if (Object.keys(unknown).length > 0 || !/^0x[0-9a-f]+$/i.test(version) || !Number.isSafeInteger(Number(version)))
    return { error: 'expected only version=0x..., such as 0x200000000' };
  const ensemble = facts.ensemble();
  if (ensemble === undefined) return standalone;
  describe(`version=${formatZxid(Number(version))}`);
  const error = ensemble.guards.acceptConfig(Number(version));
  return error === undefined ? { server_id: ensemble.sid } : { error };
}

function restoreVote(facts: ServerStatus, query: Call['query'], describe: Call['describe']): Answer<'restore_vote'> {
  const { dry_run: dryRun = 'false', zxid = '', epoch = '0', follow = 'false', ...unknown } = query;
  const isValid =
    [dryRun, follow].every((flag) => /^(true|false)$/.test(flag)) &&
    /^(0x[0-9a-f]{1,14})?$/i.test(zxid) &&
    /^\d{1,10}$/.test(epoch);
  if (Object.keys(unknown).length > 0 || !isValid || (zxid === '' && dryRun === 'false'))
    return {
      error: 'expected dry_run=true, or zxid=0x... as the dry run reports it and optionally epoch=N or follow=true',
    };
  const ensemble = facts.ensemble();
  if (ensemble === undefined) return standalone;
  if (facts.recovery === undefined) return embedded;
  describe(`zxid=${zxid} epoch=${epoch} follow=${follow} dry_run=${dryRun}`);
  const request = {
    zxid: zxid === '' ? undefined : Number(zxid),
    epoch: Number(epoch),
    follows: follow === 'true',
    dryRun: dryRun === 'true',
  };
  const left = facts.recovery.restore(request);
  return typeof left === 'string' ? { error: left } : { server_id: ensemble.sid, ...historyFields(left) };
}

/** It is here because a member with an emptied disk has no other administrator than the superuser. */
async function adminSocket(facts: ServerStatus): Promise<Answer<'admin_socket'>> {
  return (await facts.admin?.locateSockets()) ?? { error: 'this server has no admin socket; its log has the reason' };
}

export const voteCommands = [
  {
    name: 'accept_config',
    meaning: 'Accepts the configuration `version=0x...` that an unknown server announces. Not in Apache.',
    aliases: [],
    always: true,
    guard: 'changes',
    run: acceptConfig,
  },
  {
    name: 'admin_socket',
    meaning: 'The directory of the admin sockets, which it makes anew if they are missing. Not in Apache.',
    aliases: [],
    always: true,
    run: adminSocket,
  },
  {
    name: 'initialize',
    meaning:
      'Lets an empty server vote in a new ensemble, unless another member has data. Takes `dry_run=true`, and `empty_observers=ID,...` for running observers. Not in Apache.',
    aliases: [],
    always: true,
    guard: 'changes',
    run: initialize,
  },
  {
    name: 'restore_vote',
    meaning:
      'Restarts a member that has no vote and no leader, so that it votes with its remaining history. Takes `dry_run=true`, or the `zxid=0x...` that this reports, with a minimum `epoch=N` for the member that is to lead and `follow=true` for the others. Use `corral cluster recover`, which compares the members first. Not in Apache.',
    aliases: [],
    always: true,
    guard: 'changes',
    run: restoreVote,
  },
  {
    name: 'vote',
    meaning: 'Whether this member has a vote, what keeps it out of a quorum, and the repair. Not in Apache.',
    aliases: [],
    always: true,
    run: vote,
  },
] as const;
