// The client labels (name, address, identities) that a server knows, its own and those of other members: by transaction
// in files, and by session in memory.

import type { EngineView } from '@corral/core';
import type { ClientLabel, SessionId } from '@corral/protocol';
import { labelBlockOf } from '@corral/storage';
import type { LabelFiles, LabelRecord } from '@corral/storage';
import { SessionRing } from './session-ring.ts';
import type { Packing } from './session-ring.ts';

/** The newest labels of unknown sessions are not packed, because a label can arrive before its session's creation. */
const unpackedMax = 1000;

type Packed = [zxid: number, ClientLabel['name'], ClientLabel['address'], ClientLabel['identities']];

const packing: Packing<LabelRecord> = {
  slotBytes: 96,
  pack: ({ zxid, label }) => JSON.stringify([zxid, label.name, label.address, label.identities] satisfies Packed),
  unpack(text, session) {
    const [zxid, name, address, identities] = JSON.parse(text) as Packed;
    return { zxid, session, label: { name, address, identities } };
  },
};

export class LabelStore {
  readonly files: LabelFiles;
  readonly #view: () => EngineView;
  /** Each session's latest client label (name, address, identities), with the zxid at which it was last stored. */
  readonly #latest = new Map<bigint, LabelRecord>();
  readonly #ended = new SessionRing(packing);

  constructor(files: LabelFiles, view: () => EngineView) {
    this.files = files;
    this.#view = view;
  }

  labelOf(session: bigint): ClientLabel | undefined {
    return this.#find(session)?.label;
  }

  add(record: LabelRecord): void {
    if (record.zxid > 0) this.files.add(record);
    const zxid = this.#find(record.session)?.zxid ?? 0;
    if (record.zxid >= zxid) this.#latest.set(record.session, record);
    else if (record.zxid === 0) this.#latest.set(record.session, { ...record, zxid });
  }

  async has({ session, zxid }: LabelRecord): Promise<boolean> {
    return zxid === 0
      ? this.#find(session) !== undefined
      : (await this.files.index.recordAt(session, zxid))?.zxid === zxid;
  }

  /** The client labels (name, address, identities) of the open sessions, without zxids. */
  live(): LabelRecord[] {
    const { sessions, locals } = this.#view();
    const open = [...sessions.values(), ...locals.values()].flatMap(({ id }) => this.#find(id) ?? []);
    return open.map((record) => ({ ...record, zxid: 0 }));
  }

  /** Stores a session's client label again at `zxid`, unless a file from zxid `first` on has it. True if stored. */
  renew(session: bigint, zxid: number, first = labelBlockOf(zxid)): boolean {
    const latest = this.#find(session);
    if (latest === undefined || (latest.zxid > 0 && latest.zxid >= first)) return false;
    this.add({ ...latest, zxid });
    return true;
  }

  /** After a restart, loads the client names and addresses of ephemeral owners: those clients may never return. */
  async load(signal: AbortSignal): Promise<void> {
    const wanted = new Set(this.#owners());
    for (const block of (await this.files.blocks()).reverse()) {
      if (wanted.size === 0 || signal.aborted) return;
      for (const record of (await this.files.read(block)).reverse())
        if (wanted.delete(record.session) && this.#find(record.session) === undefined)
          this.#latest.set(record.session, record);
    }
  }

  /** Deletes client labels (who wrote) before `zxid`. Those of ephemeral owners are first copied to a newer file. */
  async purge(zxid: number): Promise<void> {
    const first = labelBlockOf(zxid);
    for (const session of this.#owners()) this.renew(session, this.#view().tree.lastZxid + 1, first);
    await this.files.removeBefore(first);
  }

  /** Bounds the memory by forgetting the oldest ended sessions. */
  forgetEnded(): void {
    const { sessions, locals } = this.#view();
    for (const [session, record] of this.#latest) {
      if (this.#latest.size <= sessions.size + locals.size + unpackedMax) return;
      if (this.#isLive(session)) continue;
      this.#latest.delete(session);
      this.#ended.push(session, record);
    }
  }

  #find(session: bigint): LabelRecord | undefined {
    return this.#latest.get(session) ?? this.#ended.find(session);
  }

  #owners(): bigint[] {
    return Array.from(this.#view().tree.ephemeralOwners(), ([session]) => session);
  }

  #isLive(session: bigint): boolean {
    const { sessions, locals } = this.#view();
    return (sessions.get(session as SessionId) ?? locals.get(session as SessionId)) !== undefined;
  }
}
