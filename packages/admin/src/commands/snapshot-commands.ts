// The AdminServer commands that always need an identity. The checks run in Apache's order: identity, method, enabled,
// rate limit. Anything unexpected is refused.

import { NoRoomForSnapshot } from '@corral/member';
import type { Right, ServerStatus, TakenSnapshot } from '@corral/member';
import { ProtocolError, formatZxid, isSafeZxid } from '@corral/protocol';
import { parseSelection } from '@corral/storage';
import { admit, checkIdentity, isRefused } from './command-callers.ts';
import type { Caller, Refused } from './command-callers.ts';
import type { Fields } from './json.ts';
import { serveStoredSnapshots } from './stored-snapshots.ts';
import { readPercentage } from './shed-request.ts';

export const privileged = [
  { name: 'hand_over', meaning: 'Transfers leadership to another member. Not in Apache.', aliases: [], method: 'POST' },
  // Not a parameter of hand_over: an earlier release would ignore that, and hand over to any member.
  {
    name: 'hand_over_to',
    meaning: 'Transfers leadership to the member with the id `server`; `leader` shows the result. Not in Apache.',
    aliases: [],
    method: 'POST',
  },
  {
    name: 'restore',
    meaning: 'Replaces the tree of a standalone server by the snapshot in the body.',
    aliases: ['rest'],
    method: 'POST',
  },
  {
    name: 'shed_connections',
    meaning: 'Closes a share of the client connections; their sessions stay. Takes the body `{"percentage": 25}`.',
    aliases: ['shed'],
    method: 'POST',
  },
  {
    name: 'snapshot',
    meaning: 'Takes a snapshot and sends it; with `streaming=false` it stays in the data directory.',
    aliases: ['snap'],
    method: 'GET',
  },
  {
    name: 'stored_snapshots',
    meaning:
      'Lists the snapshots in the data directory, or with `zxid` sends one, for `corral history`. Not in Apache.',
    aliases: [],
    method: 'GET',
  },
  {
    name: 'txn_log',
    meaning:
      'Sends committed transactions from the zxid `after` on, as a log file, for `corral backup`. With ' +
      '`labels=true`, sends the labels of their clients instead. Not in Apache.',
    aliases: [],
    method: 'GET',
  },
] as const;

export type PrivilegedName = (typeof privileged)[number]['name'];

export const neededRights: Readonly<Record<PrivilegedName, Right>> = {
  hand_over: 'change',
  hand_over_to: 'change',
  restore: 'restore',
  shed_connections: 'change',
  snapshot: 'snapshot',
  stored_snapshots: 'logs',
  txn_log: 'logs',
};

export interface PrivilegedCall extends Caller {
  readonly name: PrivilegedName;
  readonly method: string;
  readonly query: Readonly<Record<string, string>>;
  /** The request body, such as the snapshot to restore. */
  readonly body: AsyncIterable<Uint8Array> | undefined;
}

export type Outcome =
  | {
      readonly kind: 'fields';
      readonly fields: Fields;
      readonly headers?: Readonly<Record<string, string>>;
      /** Describes the change for the server log and the audit log. */
      readonly detail?: string;
    }
  | Refused
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array; readonly headers: Readonly<Record<string, string>> }
  | {
      readonly kind: 'stream';
      readonly snapshot: Pick<TakenSnapshot, 'read'>;
      readonly headers: Readonly<Record<string, string>>;
    };

/** Minimum interval between leader handovers. */
const handOverPauseMs = 10_000;
const notOnMembers =
  'a member of an ensemble takes its state from the leader; restore a backup into the data directories of all members ' +
  'while they are stopped';

const refused = (status: number, error: string): Outcome => ({ kind: 'refused', status, error });

/** Remembers when each command last ran. One per AdminServer. */
export class RateLimiter {
  readonly #lastAt = new Map<string, number>();
  readonly #intervalMs: number;
  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }
  allow(name: string, now: number, atMostMs = Infinity): boolean {
    const last = this.#lastAt.get(name);
    if (last !== undefined && now - last < Math.min(this.#intervalMs, atMostMs)) return false;
    this.#lastAt.set(name, now);
    return true;
  }
}

export async function runPrivileged(
  facts: ServerStatus,
  call: PrivilegedCall,
  limiter: RateLimiter,
  onError: (error: unknown) => void,
): Promise<Outcome> {
  const rights = admit(facts, call, neededRights[call.name]);
  if (isRefused(rights)) return rights;
  // Such a caller has the snapshot only because it may read every node.
  const isReader = call.name === 'snapshot' && !rights.includes('logs');
  const row = privileged.find((candidate) => candidate.name === call.name);
  if (row?.method !== call.method) return refused(500, `${call.name} needs the method ${row?.method ?? 'of its kind'}`);
  if (call.name === 'shed_connections') return shed(facts, call.body);
  if (call.name === 'hand_over') return handOver(facts, limiter);
  if (call.name === 'hand_over_to') return handOverTo(facts, limiter, call.query['server'] ?? '');
  if (call.name === 'txn_log') return txnLog(facts, call.query);
  const { config, metrics } = facts;
  if (call.name === 'stored_snapshots') return serveStoredSnapshots(config, call.query['zxid']);
  const enabled = call.name === 'snapshot' ? config.adminSnapshotEnabled : config.adminRestoreEnabled;
  if (!enabled) return refused(503, `${call.name} command is disabled`);
  if (!config.serializeLastProcessedZxid) return refused(500, 'serializeLastProcessedZxid.enabled is false');
  if (call.name === 'restore' && facts.ensemble() !== undefined) return refused(409, notOnMembers);
  if (call.name === 'restore' && call.body === undefined) {
    return refused(400, 'expected a snapshot as application/octet-stream');
  }
  // A separate limit keeps unprivileged readers from using up the operator's snapshots.
  const isAllowed = limiter.allow(isReader ? 'snapshot of a reader' : limitOf(call), performance.now());
  if (!isAllowed && (isReader || !(await followsGap(facts, call)))) {
    metrics.counter(`${call.name}_rate_limited_count`).add(1);
    return refused(429, 'Rate limit exceeded');
  }
  try {
    return call.name === 'snapshot' ? await snapshot(facts, call, isReader) : await restore(facts, call.body);
  } catch (error) {
    metrics.counter(`${call.name}_error_count`).add(1);
    onError(error);
    if (error instanceof NoRoomForSnapshot) return refused(507, error.message);
    // Report invalid input to the caller, and internal errors only to the log.
    const reason = error instanceof ProtocolError ? `: ${error.message}` : '; the server log has the reason';
    return refused(500, `${call.name} failed${reason}`);
  }
}

/** Each backup has a limit of its own, so that it can run after `corral snapshot save`. */
const limitOf = ({ name, query: { backup = '' } }: PrivilegedCall): string =>
  name === 'snapshot' && /^[0-9a-f]{16}$/.test(backup) ? `snapshot of backup ${backup}` : name;

async function shed(facts: ServerStatus, body: PrivilegedCall['body']): Promise<Outcome> {
  const percentage = await readPercentage(body);
  if (typeof percentage === 'string') return refused(400, percentage);
  const count = await facts.shedConnections(percentage);
  const fields = { connections_shed: count, percentage_requested: percentage };
  return { kind: 'fields', fields, detail: `an operator closed ${percentage}% of the client connections: ${count}` };
}

const isZxid = (text: string): boolean => /^0x[0-9a-f]{1,16}$/.test(text) && isSafeZxid(Number(text));

/** True for the snapshot of a backup that ends at `after`, if the log lacks that transaction or the next. */
async function followsGap(facts: ServerStatus, { name, query }: PrivilegedCall): Promise<boolean> {
  const after = query['after'] ?? '';
  if (name !== 'snapshot' || !isZxid(after)) return false;
  const isLost = async (zxid: number): Promise<boolean> => (await facts.decidedLog(zxid))?.reach === 'lost';
  return (await isLost(Number(after))) || isLost(Math.max(0, Number(after) - 1));
}

/** Responds once this server has stepped down, before the next leader is known. */
async function handOver(facts: ServerStatus, limiter: RateLimiter, to?: number): Promise<Outcome> {
  if (facts.mode() !== 'leader') return refused(409, 'this server is not the leader');
  const reason = to === undefined ? undefined : facts.whyNotHandOverTo?.(to);
  if (reason !== undefined) return refused(409, `server ${to} cannot take over: ${reason}`);
  if (!limiter.allow('hand_over', performance.now(), handOverPauseMs)) {
    return refused(429, `this server handed over leadership less than ${handOverPauseMs / 1000} s ago`);
  }
  await facts.handOver(to);
  return { kind: 'fields', fields: { handed_over_by: facts.config.serverId } };
}

async function handOverTo(facts: ServerStatus, limiter: RateLimiter, id: string): Promise<Outcome> {
  if (!/^\d{1,15}$/.test(id)) return refused(400, 'the parameter "server" must be the id of a member, such as 3');
  return handOver(facts, limiter, Number(id));
}

/** Requires an administrator, because the logs contain past data that the current ACLs do not cover. */
async function txnLog(
  facts: ServerStatus,
  { after, labels, select, backup, backup_at: backupAt, backup_succeeded: succeeded }: Partial<PrivilegedCall['query']>,
): Promise<Outcome> {
  const { adminSnapshotEnabled, extendedTypesEnabled, emulate353TtlNodes } = facts.config;
  if (!adminSnapshotEnabled) return refused(503, 'admin.snapshot.enabled is false');
  if (after !== undefined && !isZxid(after)) return refused(400, 'the parameter "after" must be a zxid, such as 0x1f');
  if (labels === 'true') {
    const bytes = Buffer.from(await facts.labels.textFrom(Number(after ?? 0)));
    return { kind: 'bytes', bytes, headers: { labels } };
  }
  const selection = select === undefined ? undefined : parseSelection(select);
  if (select !== undefined && selection === undefined)
    return refused(400, 'the parameter "select" must be a list of path keys, as corral history sends it');
  const log = await facts.decidedLog(after === undefined ? undefined : Number(after), selection);
  if (log === undefined)
    return refused(
      503,
      'the committed log is unavailable: this server is not in sync with a quorum, or its files just changed',
    );
  const position = log.reach === 'follows' && after !== undefined ? after : backupAt;
  if (backup !== undefined && position !== undefined && isZxid(position))
    await facts.backupFetched?.(backup, Number(position));
  if (succeeded === 'true') facts.disk?.backups.succeeded();
  const headers = {
    history: log.history,
    reach: log.reach,
    mode: facts.mode(),
    last_zxid: formatZxid(log.lastZxid),
    server_time: String(log.time),
    ttl_nodes: !extendedTypesEnabled ? 'off' : emulate353TtlNodes ? '3.5.3' : 'on',
    ...(log.gap && { gap_up_to: formatZxid(log.gap.upTo), gap_reason: log.gap.reason }),
    ...(selection &&
      log.covered && { covers_first: formatZxid(log.covered.first), covers_last: formatZxid(log.covered.last) }),
  };
  return { kind: 'bytes', bytes: log.bytes, headers };
}

async function snapshot(facts: ServerStatus, call: PrivilegedCall, isReader: boolean): Promise<Outcome> {
  const taken = await facts.takeSnapshot();
  // An ACL may have been tightened while the snapshot was written.
  const denied = isReader ? checkIdentity(facts, call, 'snapshot') : undefined;
  if (denied !== undefined) return denied;
  const headers = { last_zxid: formatZxid(taken.zxid), snapshot_size: String(taken.bytes) };
  const streaming = (call.query['streaming'] ?? 'true').toLowerCase() === 'true';
  return streaming ? { kind: 'stream', snapshot: taken, headers } : { kind: 'fields', fields: {}, headers };
}

async function restore(facts: ServerStatus, body: PrivilegedCall['body']): Promise<Outcome> {
  if (body === undefined) throw new Error('restore was called without a body');
  const { lastZxid } = await facts.restore(body);
  return { kind: 'fields', fields: { last_zxid: lastZxid } };
}
