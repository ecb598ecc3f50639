// Records who this server's clients are. A connection gets a label (name, address, identities)
// when it sends a name, writes, or stays open for a second, so a short anonymous session costs nothing.
//
// Labels stay beside the log, so that no session costs a write and Apache's formats do not change. A crash can lose the
// latest.

import { setTimeout as sleep } from 'node:timers/promises';
import type { InputBody, LabelProbe, LabelSource, Txn, TxnHeader } from '@corral/core';
import type { Logger } from '@corral/platform';
import { labelField } from '@corral/protocol';
import type { ClientLabel, SessionId } from '@corral/protocol';
import { LabelFiles, formatLabels, labelBlockOf, zxidsPerBlock } from '@corral/storage';
import type { ClientLabels, LabelRecord } from '@corral/storage';
import { identityNames } from './connection-record.ts';
import type { SessionHistory } from './history.ts';
import { LabelExchange } from './label-exchange.ts';
import { LabelStore } from './label-store.ts';
import { paced } from './paced.ts';

/** Each batch delays requests on every member, but a crash loses the labels that wait for the next one. */
const batchEveryMs = 150;
const sweepMs = 500;
const labelsPerSweep = 1000;
/** Time allowed for the other members to send the client labels (who wrote) that they hold back. */
const arrivalMs = 250;
/** After rejoining a leader, resend the client labels (who wrote) of this many earlier zxids: they may be lost. */
const zxidsRepeated = 4096;
const warningIntervalMs = 600_000;

interface Labeled {
  readonly connection: LabelSource;
  /** The identities from which `label` was made. A connection replaces this array on a change, so `===` detects one. */
  readonly identities: LabelSource['identities'];
  readonly label: ClientLabel;
  /** Writes before this zxid are covered by the stored client label; a later write must store it again. */
  storedUntil: number;
}

export class SessionLabels implements LabelProbe, ClientLabels {
  readonly #history: SessionHistory;
  readonly #store: LabelStore;
  readonly #exchange: LabelExchange;
  readonly #logger: Logger;
  readonly #stopped = new AbortController();
  /** Each connection's client label (name, address, identities), indexed by connection id: every write looks it up. */
  readonly #labeled: (Labeled | undefined)[] = [];
  readonly #unpublished: LabelRecord[] = [];
  readonly #flushSoon = paced(batchEveryMs, () => this.flush());
  #loaded: Promise<void> | undefined;
  #sweeping: NodeJS.Timeout | undefined;
  #warnedAt = -Infinity;
  /** The Zab role objects for which client labels were exchanged, and this member's last zxid in the latest role. */
  readonly #roles = new WeakSet<object>();
  #exchangedUpTo = 0;
  /** A label up to this zxid that is still missing will not come, so a search waits only once. */
  #gatheredUpTo = 0;

  constructor(history: SessionHistory, snapDir: string, step: (input: InputBody) => void, logger: Logger) {
    this.#history = history;
    this.#logger = logger;
    this.#store = new LabelStore(new LabelFiles(snapDir, this.#failed), () => history.parts.engine().inspect());
    const send = (input: InputBody): void => (this.#stopped.signal.aborted ? undefined : step(input));
    this.#exchange = new LabelExchange(this.#store, send, {
      added: this.#flushSoon,
      asked: () => this.flush(),
      failed: this.#failed,
    });
  }

  readonly #failed = (error: unknown): void => {
    if (performance.now() - this.#warnedAt < warningIntervalMs) return;
    this.#warnedAt = performance.now();
    this.#logger.warn({ error: String(error) }, 'client labels could not be stored; the history will show session ids');
  };

  start(): void {
    this.#exchangedUpTo = this.#history.parts.engine().inspect().tree.lastZxid;
    void this.#load();
    this.#sweeping = setInterval(() => this.#sweep(), sweepMs).unref();
  }

  #load(): Promise<void> {
    return (this.#loaded ??= this.#store.load(this.#stopped.signal).catch(this.#failed));
  }

  stop(): Promise<void> {
    this.#stopped.abort();
    clearInterval(this.#sweeping);
    return this.#store.files.flush();
  }

  /** Deletes the client labels (who wrote) of transactions before `zxid`. Never rejects. */
  purge(zxid: number): Promise<void> {
    return this.#load()
      .then(() => (this.#stopped.signal.aborted ? undefined : this.#store.purge(zxid)))
      .catch(this.#failed);
  }

  // Looking up the client behind a session or a transaction.

  /** The client's name, address and identities of an open or recently ended session of any member. */
  labelOf(id: bigint): ClientLabel | undefined {
    const session = BigInt.asIntN(64, id) as SessionId;
    const known = this.#store.labelOf(session);
    const visit = this.#history.find(session)?.visits.at(-1);
    if (visit === undefined || (known !== undefined && visit.connection === undefined)) return known;
    return {
      name: visit.connection?.name ?? null,
      address: visit.address,
      identities: visit.identities.map(labelField),
    };
  }

  async labelAt(session: bigint, zxid: number): Promise<ClientLabel | undefined> {
    const { index } = this.#store.files;
    const label = await index.labelAt(session, zxid);
    if (label !== undefined || zxid <= this.#gatheredUpTo) return label;
    await this.#gather(zxid);
    return index.labelAt(session, zxid);
  }

  /** The stored client labels (who wrote) from `zxid` to the end of the file that covers it, as JSON lines. */
  async textFrom(zxid: number): Promise<string> {
    await this.#gather(zxid);
    return formatLabels((await this.#store.files.read(labelBlockOf(zxid))).filter((record) => record.zxid >= zxid));
  }

  /** Waits for the labels that other members hold back, unless the file that covers `zxid` is long complete. */
  async #gather(zxid: number): Promise<void> {
    const engine = this.#history.parts.engine();
    const { lastZxid } = engine.inspect().tree;
    if (engine.zab === undefined || lastZxid >= labelBlockOf(zxid) + zxidsPerBlock + zxidsRepeated) return;
    this.#exchange.ask();
    await sleep(arrivalMs);
    this.#gatheredUpTo = lastZxid;
  }

  // Hooks that the engine calls synchronously while it handles requests and commits.

  named(connection: LabelSource): void {
    if (connection.session === undefined) return;
    this.#record({ zxid: 0, session: connection.session.id, label: this.#label(connection).label });
  }

  wrote(connection: LabelSource, header: TxnHeader, txn: Txn): void {
    const current = this.#current(connection);
    if (current !== undefined && header.zxid < current.storedUntil) return;
    if (txn.kind === 'createSession' || txn.kind === 'closeSession') return;
    const labeled = current ?? this.#label(connection);
    labeled.storedUntil = labelBlockOf(header.zxid) + zxidsPerBlock;
    this.#record({ zxid: header.zxid, session: header.clientId, label: labeled.label });
  }

  closing({ clientId, zxid }: TxnHeader): void {
    if (this.#store.labelOf(clientId) === undefined) return;
    const deletesNodes = this.#history.parts.engine().inspect().tree.ephemeralsOf(clientId).size > 0;
    if (deletesNodes && this.#store.renew(clientId, zxid)) this.#flushSoon();
  }

  received(from: number, bytes: Uint8Array): void {
    if (!this.#stopped.signal.aborted) this.#exchange.received(from, bytes);
  }

  #current(connection: LabelSource): Labeled | undefined {
    const labeled = this.#labeled[connection.id];
    return labeled?.connection === connection && labeled.identities === connection.identities ? labeled : undefined;
  }

  #label(connection: LabelSource): Labeled {
    const { id, name = null, identities } = connection;
    const { engine, endpointOf } = this.#history.parts;
    const { connections, options } = engine().inspect();
    // A write can commit after its connection has closed, when another one may have the same id.
    const address = (connections.get(id) === connection ? endpointOf(id) : undefined) ?? connection.address;
    const label = { name, address, identities: identityNames(identities, options.digest).map(labelField) };
    return (this.#labeled[id] = { connection, identities, label, storedUntil: 0 });
  }

  #record(record: LabelRecord): void {
    this.#store.add(record);
    if (this.#history.parts.engine().zab !== undefined) this.#unpublished.push(record);
    this.#flushSoon();
  }

  /** Writes the new client labels (name, address, identities) to disk, and sends them to the other members. */
  flush(): void {
    void this.#store.files.flush();
    this.#exchange.publish(this.#unpublished.splice(0));
  }

  #sweep(): void {
    const engine = this.#history.parts.engine();
    const { connections, tree } = engine.inspect();
    this.#labeled.forEach((labeled, id) => {
      if (labeled !== undefined && connections.get(id) !== labeled.connection) this.#labeled[id] = undefined;
    });
    this.#store.forgetEnded();
    const role = engine.zab?.role;
    if (role?.isServing !== true) return;
    if (role.kind !== 'leading' && !this.#roles.has(role))
      this.#exchange.joined(Math.max(0, this.#exchangedUpTo - zxidsRepeated));
    this.#roles.add(role);
    this.#exchangedUpTo = tree.lastZxid;
    const openedBefore = performance.now() - sweepMs;
    for (const connection of connections.values()) {
      if (this.#unpublished.length >= labelsPerSweep) return;
      if (connection.openedAt < openedBefore && this.#current(connection) === undefined) this.named(connection);
    }
  }
}
