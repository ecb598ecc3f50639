// Fills the gaps in a member's history from the other members. A learner asks its leader, and a leader its learners, so
// what any member has reaches all. Neither recovery nor the broadcast depends on it.

import type { LabelProbe } from '@corral/core';
import { gapsOf } from '@corral/history';
import type { LocalArchive } from '@corral/history';
import type { Logger } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import type { Span } from '@corral/storage';
import { appliedArchive } from '../status/committed-log.ts';
import { PeerCalls } from './peer-calls.ts';
import type { Responder } from './peer-calls.ts';
import { supply } from './supply.ts';
import type { Member } from './supply.ts';
import { Interrupted, Transfer } from './transfer.ts';

const pollMs = 500;
const backoffMs = { min: 1000, max: 600_000 };

export class Backfill {
  readonly #calls: PeerCalls;
  /** The zxid from which the history had no gap at the last check. */
  completeFrom = 0;
  readonly #member: Member;
  readonly #logger: Logger;
  #polling: NodeJS.Timeout | undefined;
  #running: Promise<void> | undefined;
  #seen: { readonly role: object | undefined; readonly peers: string } | undefined;
  #dueAt = 0;
  #backoffMs = backoffMs.min;
  /** History before this zxid did not fit. Fetching it again would only feed the purge. */
  #floor = -1;

  constructor(member: Member, logger: Logger) {
    this.#member = member;
    this.#logger = logger;
    this.#calls = new PeerCalls((peer, data) => {
      if (this.#role !== undefined) member.host.step({ kind: 'sendLabels', data, to: (sid) => sid === peer });
    }, this.#respond);
  }

  /** Takes its own messages out of the packets for client labels. */
  sharing(labels: LabelProbe): LabelProbe {
    return {
      named: labels.named.bind(labels),
      wrote: labels.wrote.bind(labels),
      closing: labels.closing.bind(labels),
      received: (from, bytes) => void (this.#calls.received(from, bytes) || labels.received(from, bytes)),
    };
  }

  start(): void {
    if (this.#member.host.engine.zab !== undefined) this.#polling = setInterval(() => this.#poll(), pollMs).unref();
  }

  /** No file is stored afterward. */
  stop(): void {
    clearInterval(this.#polling);
    this.#polling = undefined;
    this.#calls.cancel();
  }

  /** The role in which this member serves. */
  get #role(): object | undefined {
    const role = this.#member.host.engine.zab?.role;
    return this.#polling !== undefined && role?.isServing === true ? role : undefined;
  }

  /** The connected Corral servers of the configuration. A leader also accepts observers that are not in it. */
  get #peers(): number[] {
    const { role, roster, local } = this.#member.host.engine.zab!;
    if (role?.isServing !== true) return [];
    if (role.kind !== 'leading') return roster.runsCorral(role.leader) ? [role.leader] : [];
    const learners = [...role.learners.values()].filter((one) => one.software === 'corral' && one.state === 'serving');
    return learners.map(({ sid }) => sid).filter((sid) => local.quorums.knows(sid));
  }

  readonly #respond: Responder = async (from, kind, numbers) => {
    const role = this.#role;
    if (role === undefined || !this.#peers.includes(from)) return undefined;
    const response = await supply[kind](this.#member, numbers).catch((error: unknown) => {
      this.#logger.warn({ sid: from, error: String(error) }, 'history could not be sent to another member');
      return undefined;
    });
    return this.#role === role ? response : undefined;
  };

  #poll(): void {
    const [role, peers] = [this.#role, this.#peers.join()];
    if (role !== this.#seen?.role) this.#calls.cancel();
    if (this.#running !== undefined) return;
    if (role !== this.#seen?.role || peers !== this.#seen?.peers) this.#backoffMs = backoffMs.min;
    else if (performance.now() < this.#dueAt) return;
    this.#seen = { role, peers };
    if (role === undefined) return;
    this.#running = this.#fill(() => this.#role === role)
      .catch(this.#failed)
      .finally(() => {
        this.#running = undefined;
        this.#dueAt = performance.now() + this.#backoffMs;
        this.#backoffMs = Math.min(backoffMs.max, 2 * this.#backoffMs);
      });
  }

  readonly #failed = (error: unknown): void => {
    if (error instanceof Interrupted || this.#role === undefined) return;
    this.#logger.warn({ error: String(error) }, 'a gap in the history could not be filled; it will be tried again');
  };

  async #fill(isCurrent: () => boolean): Promise<void> {
    const { host, facts } = this.#member;
    let { archive, missing } = await this.#survey();
    for (const peer of host.disk.keepsHistory ? this.#peers : []) {
      const transfer = new Transfer({ host, facts, archive, calls: this.#calls, peer, isCurrent });
      for (const span of missing) if (isCurrent()) await transfer.fill(span).catch(this.#failed);
      this.#floor = Math.max(this.#floor, transfer.floor);
      if (transfer.bytes === 0) continue;
      ({ archive, missing } = await this.#survey());
      const fields = { sid: peer, bytes: transfer.bytes, completeFrom: formatZxid(this.completeFrom) };
      this.#logger.info(fields, 'missing history copied from another member');
    }
    if (missing.length === 0) this.#backoffMs = backoffMs.max;
  }

  /** Finds the ranges to fetch, newest first. Recovery has verified the log after the newest snapshot. */
  async #survey(): Promise<{ archive: LocalArchive; missing: Span[] }> {
    const archive = await appliedArchive(this.#member.host, this.#member.facts, 'undated');
    if (archive === undefined || archive.snapshots.length === 0) throw new Interrupted();
    const [oldest, newest] = [archive.snapshots[0].zxid, archive.snapshots.at(-1)!.zxid];
    const gaps: Span[] = await gapsOf(archive, newest, { keys: [] });
    const { after = -1, upTo = -1 } = gaps.at(-1) ?? {};
    const later = archive.snapshots.filter(({ zxid }) => zxid > after);
    this.completeFrom = (later.findLast(({ zxid }) => zxid <= upTo) ?? later[0]).zxid;
    // A purge leaves the log before the oldest snapshot. Without it, the history began with a SNAP, as on a new disk.
    if (oldest > 0 && (await archive.oldestLogged()) >= oldest) gaps.unshift({ after: -1, upTo: oldest });
    return { archive, missing: gaps.filter(({ upTo }) => upTo > this.#floor).reverse() };
  }
}
