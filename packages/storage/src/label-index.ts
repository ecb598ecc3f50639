// Looks up the name, address and identities of a transaction's client. Loads one range of zxids at a time, on demand.

import type { ClientLabel } from '@corral/protocol';
import { labelBlockOf } from './label-format.ts';
import type { LabelRecord } from './label-format.ts';

export interface ClientLabels {
  /** The client of the transaction with this session and zxid; undefined if it was not recorded. Never rejects. */
  labelAt(session: bigint, zxid: number): Promise<ClientLabel | undefined>;
}

type BySession = Map<bigint, LabelRecord[]>;

const blocksCached = 4;

export class LabelIndex implements ClientLabels {
  readonly #read: (block: number) => Promise<readonly LabelRecord[]>;
  readonly #blocks = new Map<number, { readonly records: BySession; readonly loaded: Promise<void> }>();

  constructor(read: (block: number) => Promise<readonly LabelRecord[]>) {
    this.#read = read;
  }

  async labelAt(session: bigint, zxid: number): Promise<ClientLabel | undefined> {
    return (await this.recordAt(session, zxid))?.label;
  }

  async recordAt(session: bigint, zxid: number): Promise<LabelRecord | undefined> {
    const block = labelBlockOf(zxid);
    if (!this.#blocks.has(block)) this.#load(block);
    const { records, loaded } = this.#blocks.get(block)!;
    await loaded;
    let latest: LabelRecord | undefined;
    for (const record of records.get(BigInt.asIntN(64, session)) ?? [])
      if (record.zxid <= zxid && record.zxid >= (latest?.zxid ?? 0)) latest = record;
    return latest;
  }

  /** Adds a newly stored client label to the cache, if its range of zxids is loaded. */
  added(record: LabelRecord): void {
    const cached = this.#blocks.get(labelBlockOf(record.zxid));
    if (cached !== undefined) insert(cached.records, record);
  }

  clear(): void {
    this.#blocks.clear();
  }

  #load(block: number): void {
    const records: BySession = new Map();
    const loaded = this.#read(block).then(
      (all) => all.forEach((record) => insert(records, record)),
      () => undefined, // the history is still useful without labels
    );
    if (this.#blocks.size >= blocksCached) this.#blocks.delete(this.#blocks.keys().next().value!);
    this.#blocks.set(block, { records, loaded });
  }
}

function insert(records: BySession, record: LabelRecord): void {
  const known = records.get(record.session);
  if (known === undefined) records.set(record.session, [record]);
  else known.push(record);
}
