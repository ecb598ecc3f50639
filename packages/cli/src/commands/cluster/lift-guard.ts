// corral cluster initialize | accept-config: overrides a safety check that stops running servers from forming a quorum.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Port } from '@corral/admin-client';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { allFailedError, linesOf } from '../../admin-client/failures.ts';
import { CodedError, advising } from '../../lib/exit-codes.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { commandText, flagsForServers } from '../../connection/advice.ts';
import { queryTimeoutMs, serversOf } from '../../connection/servers.ts';
import { isVote } from '../../admin-client/votes.ts';
import type { Vote } from '../../admin-client/votes.ts';

type Globals = Pick<GlobalOptions, 'target' | 'timeout'>;

export interface GuardOverride {
  /** Ids of the servers that received the command. */
  readonly servers: readonly number[];
  /** The leader's server id; null if no quorum has formed yet. */
  readonly leader: number | null;
  /** The servers given by the user that did not answer, each with the reason. */
  readonly skipped: readonly string[];
}

const electionMsMax = 5000;
const pollMs = 100;

/** Lets empty servers start a new ensemble. Dry-runs on every voter first, and changes none unless all accept. */
export async function initialize(admin: string | undefined, dryRun: boolean, globals: Globals): Promise<GuardOverride> {
  const { votes, skipped } = await askAll(admin, globals);
  const used = votes.find(({ hasData }) => hasData);
  if (used !== undefined)
    throw advising(
      new Error(`the ensemble is not new: there is data on server ${used.id} (${used.at}); run corral doctor`),
      'doctor',
    );
  const voters = votes.filter(({ isVoter }) => isVoter);
  if (voters.length === 0) throw new Error('cannot initialize the ensemble: none of these servers is a voter');
  const observers = votes.filter(({ isVoter }) => !isVoter).map(({ id }) => id);
  const command = `initialize?empty_observers=${observers.join()}` as const;
  const ports = await Promise.all(voters.map((vote) => adminOf(vote, globals)));
  await post(ports, `${command}&dry_run=true`, globals);
  const servers = voters.map(({ id }) => id);
  if (dryRun) return { servers, leader: null, skipped };
  try {
    await post(ports, command, globals);
  } catch (error) {
    // Ignore the error if a leader exists: the servers that already got the command may have formed a quorum.
    if ((await leaderAt(ports, globals)) === null) throw error;
  }
  return { servers, leader: await leaderAt(ports, globals), skipped };
}

export async function acceptConfig(
  version: string,
  admin: string | undefined,
  globals: Globals,
): Promise<GuardOverride> {
  const { votes, skipped } = await askAll(admin, globals);
  const waiting = votes.filter(({ obstacles }) => obstacles.some(({ kind }) => kind === 'newerConfig'));
  if (waiting.length === 0)
    throw advising(new Error('none of these servers is ignoring a newer configuration; run corral doctor'), 'doctor');
  const ports = await Promise.all(waiting.map((vote) => adminOf(vote, globals)));
  await post(ports, `accept_config?version=${version}`, globals);
  return { servers: waiting.map(({ id }) => id), leader: await leaderAt(ports, globals), skipped };
}

async function askAll(admin: string | undefined, globals: Globals): Promise<{ votes: Vote[]; skipped: string[] }> {
  const reply = await new AdminPorts(globals, queryTimeoutMs).votes(admin);
  const failures = reply.flatMap((one) => (isVote(one) ? [] : [{ at: one.at, reason: one.failure }]));
  if (failures.length === reply.length) throw new CodedError('ConnectFailed', linesOf(failures).join('\n'));
  return { votes: reply.filter(isVote), skipped: failures.map(({ at, reason }) => `${at}: ${reason}`) };
}

async function adminOf(vote: Vote, { target, timeout }: Globals): Promise<Port> {
  const port = await new AdminPorts({ target, timeout }).ofVoter(vote);
  if (typeof port !== 'string') return port;
  if (vote.admin === undefined) throw new Error(port);
  // A certificate may not name localhost.
  const isSecure = serversOf(target).endpoints.some(({ tls }) => tls !== undefined);
  const flags = flagsForServers(target, [isSecure ? vote.at : `localhost:${String(vote.clientPorts[0])}`]);
  throw new CodedError('ConnectFailed', `${port} with ${commandText(flags)}`);
}

async function post(
  ports: readonly Port[],
  command: `${'initialize' | 'accept_config'}?${string}`,
  globals: Globals,
): Promise<void> {
  const sender = new AdminPorts(globals);
  const results = await Promise.all(
    ports.map((port) => sender.ask<'initialize' | 'accept_config'>(port, command, { method: 'POST' })),
  );
  const refused = results.filter(({ answer }) => typeof answer?.server_id !== 'number');
  if (refused.length > 0) throw allFailedError(refused);
}

async function leaderAt(ports: readonly Port[], globals: Globals): Promise<number | null> {
  const sender = new AdminPorts(globals);
  const deadline = performance.now() + Math.min(globals.timeout, electionMsMax);
  for (; performance.now() < deadline; await sleep(pollMs)) {
    const reply = await Promise.all(ports.map((port) => sender.voteAt(port)));
    const leader = reply.filter(isVote).find((vote) => vote.leader !== undefined)?.leader;
    if (leader !== undefined) return leader;
  }
  return null;
}
