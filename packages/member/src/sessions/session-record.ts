// The history of one session, and its text form after the session has ended.

import type { SessionEnd, Visit } from '@corral/api';
import type { SessionId } from '@corral/protocol';
import type { ConnectionRecord } from './connection-record.ts';
import type { LostNode } from './lost-nodes.ts';
import type { OutageRecord } from './outages.ts';
import type { Packing } from './session-ring.ts';

type VisitRecord = Pick<ConnectionRecord, 'connection' | 'address' | 'identities' | 'lastHeardAt' | 'report'>;

/** `startedAt` and `end.at` are ms since 1970; the other times are monotonic. */
export interface SessionRecord {
  readonly id: SessionId;
  /** This record's serial number in the list of live sessions or, once `end` is set, of ended sessions. */
  serial: number;
  timeoutMs: number;
  isLocal: boolean;
  startedAt: number | null;
  visits: readonly VisitRecord[];
  visitCount: number;
  moves: readonly { readonly at: number; readonly to: number }[];
  /** Details of a pending expiry: set from when this server proposes to expire the session until the session ends. */
  expiry: Pick<SessionEnd, 'at' | 'silenceMs' | 'lastServer'> | undefined;
  end: SessionEnd | undefined;
  /** `ephemerals`, `lost` and `outages` are set only when the session ends. */
  ephemerals: number;
  lost: readonly LostNode[];
  outages: readonly OutageRecord[];
  returnedAt: number | undefined;
}

/** Stores objects of one type without their keys, which would be most of the text. */
class Rows<T extends object> {
  #keys: string[] | undefined;

  /** All objects must have the same keys in the same order. */
  readonly of = (object: T): unknown[] => {
    this.#keys ??= Object.keys(object);
    return Object.values(object);
  };

  readonly toObject = (row: unknown[]): T => {
    const object: Record<string, unknown> = {};
    for (const [at, key] of this.#keys!.entries()) object[key] = row[at];
    return object as T;
  };
}

type Packed = Omit<SessionRecord, 'id' | 'serial' | 'expiry' | 'returnedAt' | 'end' | 'visits' | 'outages'> & {
  readonly returnedAt: number | null;
  readonly end: unknown[];
  readonly visits: unknown[][];
  readonly outages: [OutageRecord['kind'], number, number][];
};

const rows = { record: new Rows<Packed>(), end: new Rows<SessionEnd>(), visit: new Rows<Visit>() };

export const recordPacking: Packing<SessionRecord> = {
  slotBytes: 256,
  pack({ timeoutMs, isLocal, startedAt, visits, visitCount, moves, end, ephemerals, lost, outages, returnedAt }) {
    if (visits.some(({ connection }) => connection !== undefined) || outages.some(({ to }) => to === Infinity))
      return undefined;
    const packed: Packed = {
      timeoutMs,
      isLocal,
      startedAt,
      visitCount,
      moves,
      ephemerals,
      lost,
      returnedAt: returnedAt ?? null,
      end: rows.end.of(end!),
      visits: visits.map((visit) => rows.visit.of(visit.report(visit.lastHeardAt, Math.round))),
      outages: outages.map(({ kind, from, to }) => [kind, Math.round(from), Math.round(to)]),
    };
    return JSON.stringify(rows.record.of(packed));
  },
  unpack(text, id, serial) {
    const packed = rows.record.toObject(JSON.parse(text) as unknown[]);
    return {
      ...packed,
      id: id as SessionId,
      serial,
      expiry: undefined,
      returnedAt: packed.returnedAt ?? undefined,
      end: rows.end.toObject(packed.end),
      visits: packed.visits.map((row) => closedVisit(rows.visit.toObject(row))),
      outages: packed.outages.map(([kind, from, to]) => ({ kind, from, to })),
    };
  },
};

/** The times of `visit` are monotonic. */
const closedVisit = (visit: Visit): VisitRecord => ({
  connection: undefined,
  address: visit.address,
  identities: visit.identities,
  lastHeardAt: visit.lastHeardAt,
  report: (_now, wallOf) => ({
    ...visit,
    from: wallOf(visit.from),
    to: wallOf(visit.to!),
    lastHeardAt: wallOf(visit.lastHeardAt),
    clientSilenceEndedAt: wallOf(visit.clientSilenceEndedAt),
  }),
});
