// Lists, shows and ends sessions for operators, through the admin commands and the API.

import { setTimeout as sleep } from 'node:timers/promises';
import type { RouteOutput, RouteRequest, SessionSummary, SessionView } from '@corral/api';
import { modeOf } from '@corral/config';
import type { InputBody } from '@corral/core';
import { formatSessionId, labelJson, labelMatches } from '@corral/protocol';
import type { AdminAnswers, ClientLabel, SessionId } from '@corral/protocol';
import type { Pace, Steps } from '../scans.ts';
import type { SessionHistory } from './history.ts';
import type { SessionRecord } from './session-record.ts';

/** Session records scanned at a time, and the work units that each adds to the scan's time slice. */
export const scannedAtOnce = 200;
const unitsPerRecord = 25;
/** Ephemeral nodes of each session that a filter looks at. */
const filteredNodesMax = 1000;
const endMsMax = 10_000;
const endPollMs = 10;

/** Messages for refusing an operator's request to end a session. */
export const endRefusals = {
  unknown: 'there is no such live session',
  noLeader: 'this server has no leader, so it cannot end a session; ask another member',
  undecided: `the session has not ended within ${endMsMax / 1000} s; retry if it is still alive`,
} as const;

/** Parses a 0x-prefixed hexadecimal id; undefined for any other text. */
export const sessionIdOf = (text: string): SessionId | undefined =>
  /^0x[0-9a-f]{1,16}$/i.test(text) ? (BigInt.asIntN(64, BigInt(text)) as SessionId) : undefined;

/** Tells whether the caller may see a path that existed until the zxid `at`. Without it, reports contain no path. */
interface PathAccess {
  seesName(path: string, at: number): boolean;
}

interface Labels {
  labelOf(id: SessionId): ClientLabel | undefined;
}

export class SessionReports {
  readonly #history: SessionHistory;
  readonly #step: (input: InputBody) => void;
  readonly #labels: Labels | undefined;

  constructor(history: SessionHistory, step: (input: InputBody) => void, labels?: Labels) {
    this.#history = history;
    this.#step = step;
    this.#labels = labels;
  }

  /** Lists one page of sessions. With a filter it scans all records, yielding to the event loop in between. */
  *list(
    { state, filter, ids, cursor, limit }: RouteRequest<'GET /sessions'>['query'],
    pace: Pick<Pace, 'isDue'>,
    access?: PathAccess,
  ): Steps<RouteOutput<'GET /sessions'>> {
    const records = state === 'ended' ? this.#history.ended : this.#history.live;
    const before = Number(cursor ?? Infinity);
    let [total, partlySeen] = [records.size, 0];
    // Capture each session's serial and summary together: the serial changes if the session ends while the scan yields.
    const found: { readonly serial: number; readonly summary: SessionSummary }[] = [];
    const take = (record: SessionRecord): void =>
      void found.push({ serial: record.serial, summary: this.#summary(record, access) });
    const wanted = ids === undefined ? undefined : new Set(ids.split(',').map(sessionIdOf));
    if (filter === undefined && wanted === undefined && state !== 'connected')
      records.before(before, limit + 1).forEach(take);
    else {
      const text = filter?.toLowerCase();
      const owners =
        text !== undefined && access && state !== 'ended' ? yield* this.#owners(text, pace, access) : undefined;
      total = 0;
      for (let slice = records.before(Infinity, scannedAtOnce); slice.length > 0;) {
        for (const record of slice) {
          if (state === 'connected' && record.visits.at(-1)?.connection === undefined) continue;
          if (wanted?.has(record.id) === false) continue;
          const passes =
            text === undefined ||
            matches(record, this.#labels?.labelOf(record.id), text) ||
            owners?.has(record.id) === true ||
            hasLost(record, text, access);
          if (!passes && this.#hasUnseenNodes(record)) partlySeen++;
          if (!passes) continue;
          total++;
          if (record.serial < before && found.length <= limit) take(record);
        }
        const { serial } = slice.at(-1)!;
        if (pace.isDue(slice.length * unitsPerRecord)) yield;
        slice = records.before(serial, scannedAtOnce);
      }
    }
    const sessions = found.slice(0, limit).map(({ summary }) => summary);
    return {
      ...this.#viewpoint(),
      sessions,
      total,
      next: found.length > limit ? String(found[limit - 1].serial) : null,
      ...(partlySeen > 0 && { partlySeen }),
      ...(this.#history.parts.engine().inspect().options.localSessionsEnabled && { localSessionsEnabled: true }),
    };
  }

  #hasUnseenNodes({ id, end, ephemerals, lost }: SessionRecord): boolean {
    if (end !== undefined) return ephemerals > lost.length;
    return this.#history.parts.engine().inspect().tree.ephemeralsOf(id).size > filteredNodesMax;
  }

  /** The live sessions with a visible ephemeral node whose path contains `text`, which must be in lower case. */
  *#owners(text: string, pace: Pick<Pace, 'isDue'>, access: PathAccess): Steps<Set<SessionId>> {
    const owners = new Set<SessionId>();
    for (const { id } of this.#history.live.before(Infinity, Infinity)) {
      const { tree } = this.#history.parts.engine().inspect();
      let examined = 0;
      for (const node of tree.ephemeralsOf(id)) {
        // The session may have ended during a pause.
        if (++examined > filteredNodesMax || owners.has(id) || !tree.ephemeralsOf(id).has(node)) break;
        const path = tree.path(node);
        if (path.toLowerCase().includes(text) && access.seesName(path, Number.MAX_SAFE_INTEGER)) owners.add(id);
        if (pace.isDue(unitsPerRecord + path.length)) yield;
      }
      if (pace.isDue(unitsPerRecord)) yield;
    }
    return owners;
  }

  view(id: SessionId, access?: PathAccess): SessionView {
    const { parts, outages } = this.#history;
    const { now, wall } = parts.moment();
    const wallOf = (time: number): number => Math.round(wall - now + time);
    const record = this.#history.find(id);
    const isAlive = record !== undefined && record.end === undefined;
    const shown = isAlive ? outages.since(now - (wall - (record.startedAt ?? 0)), now) : (record?.outages ?? []);
    return {
      ...this.#viewpoint(),
      tickMs: parts.engine().inspect().options.tickMs,
      session: record === undefined ? null : this.#summary(record, access),
      visits: record?.visits.map((visit) => visit.report(now, wallOf)) ?? [],
      visitCount: record?.visitCount ?? 0,
      moves: record?.moves.map(({ at, to }) => ({ at: wallOf(at), to })) ?? [],
      returnedAt: record?.returnedAt === undefined ? null : wallOf(record.returnedAt),
      outages: shown.map(({ kind, from, to }) => ({
        kind,
        from: wallOf(from),
        to: to === Infinity ? null : wallOf(to),
      })),
    };
  }

  /** The live sessions that saw a delete in the subtree `top` after the zxid `after`. */
  deleteWatchers(top: string, after: number): Omit<AdminAnswers['delete_watchers'], 'members'> {
    const { seenDeletes, parts, since } = this.#history;
    const sessions = [...seenDeletes]
      .filter(([, seen]) => seen.includes(top, after))
      .map(([id]) => {
        const label = this.#labels?.labelOf(id);
        const client = label === undefined ? this.#history.find(id)?.visits.at(-1)?.address : labelJson(label);
        return { id: formatSessionId(id), client: client ?? null };
      });
    return { server_id: parts.server, recording_since: since, sessions };
  }

  /** Ends a session, whichever server its client uses. Resolves once this server has applied the close. */
  async end(id: SessionId): Promise<SessionSummary | keyof typeof endRefusals> {
    const record = this.#history.find(id);
    if (record === undefined || record.end !== undefined) return 'unknown';
    if (!record.isLocal && !this.#history.parts.engine().isServing) return 'noLeader';
    this.#step({ kind: 'endSession', session: id });
    const isOver = (): boolean => record.end !== undefined;
    for (let waitedMs = 0; !isOver() && waitedMs < endMsMax; waitedMs += endPollMs)
      await sleep(endPollMs, undefined, { ref: false });
    return isOver() ? this.#summary(record) : 'undecided';
  }

  #viewpoint(): Pick<SessionView, 'server' | 'role' | 'now' | 'recordingSince'> {
    const { parts, since } = this.#history;
    const { zab } = parts.engine();
    return {
      server: parts.server,
      role: zab === undefined ? 'standalone' : modeOf(zab),
      now: parts.moment().wall,
      recordingSince: since,
    };
  }

  #summary(record: SessionRecord, access?: PathAccess): SessionSummary {
    const { id, timeoutMs, isLocal, startedAt, end, visits, ephemerals, lost } = record;
    const { parts } = this.#history;
    const engine = parts.engine();
    const { tree, watches, sessions } = engine.inspect();
    const visit = visits.at(-1);
    const connection = visit?.connection;
    // Only the leader knows which server owns each session.
    const owner = engine.zab?.state === 'leading' ? engine.pipeline.sessions.owners.get(id) : undefined;
    const endedHere = end !== undefined && visit?.report(visit.lastHeardAt, Math.round).closedBy === 'end';
    return {
      id: formatSessionId(id),
      client: this.#labels?.labelOf(id) ?? null,
      timeoutMs: sessions.get(id)?.timeoutMs ?? timeoutMs,
      local: isLocal,
      startedAt,
      end: end ?? null,
      connected: connection !== undefined,
      server: connection === undefined && !endedHere ? (end?.lastServer ?? owner ?? null) : parts.server,
      address: visit?.address ?? null,
      identities: visit?.identities ?? [],
      ephemerals: end === undefined ? tree.ephemeralsOf(id).size : ephemerals,
      ...(access && lost.length > 0 && { lost: lost.filter(({ path }) => access.seesName(path, Number(end?.zxid))) }),
      watches: connection === undefined ? null : watches.countOf(connection.id),
      inFlight: connection?.waiting.length ?? null,
      latencyMs:
        connection === undefined
          ? null
          : { avg: connection.latency.sum / Math.max(1, connection.latency.count), max: connection.latency.max },
    };
  }
}

/** True if the session lost a visible node whose path contains `text`, which must be in lower case. */
const hasLost = ({ lost, end }: SessionRecord, text: string, access: PathAccess | undefined): boolean =>
  lost.some(({ path }) => path.toLowerCase().includes(text) && access?.seesName(path, Number(end?.zxid)));

/** Matches a session against a search filter. `text` must be in lower case. */
function matches({ id, visits, end }: SessionRecord, label: ClientLabel | undefined, text: string): boolean {
  const visit = visits.at(-1);
  return (
    (label !== undefined && labelMatches(label, text)) ||
    end?.how.includes(text) === true ||
    visit?.address.includes(text) === true ||
    visit?.identities.some((name) => name.toLowerCase().includes(text)) === true ||
    formatSessionId(id).includes(text) ||
    // The form of kazoo's `client_id`.
    String(id) === text
  );
}
