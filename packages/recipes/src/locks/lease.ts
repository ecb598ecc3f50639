// A lease: held for a fixed time by the servers' clock, independent of process and session. Acquiring never blocks.
// Similar to kazoo's NonBlockingLease, which relies on the clocks of the clients.
//
//   <path>         holder and duration as JSON; the mtime is the start. Empty when released.
//   <path>/clock   written to read the servers' time
//   <path>/z-<n>   named after the czxid of <path>, whose versions start again if it is deleted and recreated;
//                  `release` deletes it, so that <path> can be deleted
//   <path>/z-<n>-<epoch>   replaces it in a later epoch, because a restored backup keeps the czxid and lowers the version
//   <path>/receipt-…       exists during a guarded write

import { ZkError, checkOptions, kinds } from '@corral/client/core';
import type { Client, Multi, Stat } from '@corral/client/core';
import { Backoff } from '../kernel/backoff.ts';
import { closeInTime } from '../kernel/cleanup.ts';
import { ConflictError, LostError } from '../kernel/errors.ts';
import { identityOf } from '../kernel/identity.ts';
import { onlyIf } from '../kernel/client-internals.ts';
import { aclChecks, checkRecipe, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { join } from '../kernel/paths.ts';
import { Receipts } from '../kernel/receipts.ts';
import { retry } from '../kernel/retry.ts';
import { withRetries } from '../kernel/scopes.ts';
import { ServerTime } from '../kernel/server-time.ts';
import { storedFields } from '../kernel/stored-json.ts';
import { isAmbiguous, isLostRace } from '../kernel/transient.ts';
import { setAt, uncheckableVersion } from '../kernel/versions.ts';
import { abortable, linkedTo } from '../kernel/waiter.ts';

/** Options of a lease. */
export interface LeaseOptions extends AclOption {
  /**
   * Name of the holder. The holder can take the lease again before it ends, which restarts its term.
   * @default host name, process id and a random part, which is unique to the object that `lease` returns
   */
  readonly id?: string | undefined;
}

/** Current holder of a lease. */
export interface LeaseHolder {
  /** Name of the holder. */
  readonly id: string;
  /** End of the lease, by the servers' clock. */
  readonly until: Date;
}

interface Written {
  readonly holder: string;
  readonly ms: number;
}
interface Read {
  readonly written: Written | null;
  readonly stat: Stat;
}
interface Grant extends AclOption {
  readonly ms: number;
  readonly sentAt: number;
  readonly marker: string | null;
}

const known: Checks<LeaseOptions> = { ...aclChecks, id: kinds.text };

const expired = 'the lease has expired';

/** A lease that this process holds. */
export class HeldLease {
  /** Fencing token: larger for every later holder. */
  readonly token: bigint;
  /** End of the lease, by the servers' clock. */
  readonly until: Date;
  readonly #zk: Client;
  readonly #path: string;
  readonly #version: number;
  readonly #startedAt: number;
  readonly #marker: string | null;
  readonly #deadline: number;
  readonly #receipts: Receipts;
  readonly #over = new AbortController();
  #cancelTimer: (() => void) | null = null;

  /**
   * `sentAt` is the local time before the request, so that the lease ends in this process before it ends at the
   * servers.
   * @internal
   */
  constructor(zk: Client, path: string, stat: Stat, { ms, sentAt, marker, acl }: Grant) {
    this.#zk = zk;
    this.#path = path;
    this.#version = stat.version;
    this.#startedAt = stat.mtime.getTime();
    this.#marker = marker;
    this.token = stat.mzxid;
    this.until = new Date(this.#startedAt + ms);
    this.#deadline = sentAt + ms;
    const isIntact = async (): Promise<boolean> => marker !== null && (await zk.exists(marker)) !== null;
    this.#receipts = new Receipts(zk, path, { acl, isIntact, mayLackDelete: true });
    // A lease need not be released, so nothing else would delete them.
    this.#receipts.stopKeeping();
  }

  /** Aborts with a LostError when the lease ends or is released. */
  get signal(): AbortSignal {
    const { clock } = this.#zk;
    const left = this.#deadline - clock.now();
    // The timer starts only here, because it would keep every renewal in memory for its whole term.
    if (left <= 0) this.#end(expired);
    else if (!this.#over.signal.aborted) this.#cancelTimer ??= clock.after(left, () => this.#end(expired), 'released');
    return this.#over.signal;
  }

  /** Throws a LostError when the lease has ended. Reliable even after the event loop was blocked. */
  throwIfLost(): void {
    if (this.#zk.clock.now() >= this.#deadline) this.#end(expired);
    this.#over.signal.throwIfAborted();
  }

  /**
   * Makes a transaction conditional: it fails once the lease is acquired again, renewed or deleted. After a lost response,
   * its `commit` learns the outcome as long as the session lasts.
   */
  guard<R extends unknown[]>(tx: Multi<R>): Multi<[...R, null]> {
    this.throwIfLost();
    const guarded = tx.check(this.#path, this.#version);
    // What has prevented the marker would prevent a receipt too.
    return this.#marker === null ? guarded : this.#receipts.attach(onlyIf(guarded, this.#marker, 'any'));
  }

  /** Ends the lease early. Does nothing if it has been acquired again. During an outage, it is left to expire. */
  async release(options: CallSignal = {}): Promise<void> {
    const signal = signalOf('release', options);
    this.#end('it was released');
    try {
      await closeInTime(this.#zk, async (late) => {
        using stop = linkedTo(signal, late);
        await retry(this.#zk, () => this.#clear(this.#marker, stop.signal), stop.signal);
      });
    } catch (error) {
      if (!ZkError.is(error, 'BadVersion') && !ZkError.is(error, 'NoNode')) throw error;
    }
  }

  async #clear(marker: string | null, signal: AbortSignal): Promise<void> {
    // If the node was deleted, the next holder's may have the same version. On wiped servers, even the same zxid.
    const stat = await this.#zk.exists(this.#path, { signal });
    if (stat?.mzxid !== this.token || stat.mtime.getTime() !== this.#startedAt) return;
    const version = this.#version;
    if (marker === null) return void (await this.#zk.set(this.#path, '', { version, signal }));
    try {
      await this.#zk.multi().set(this.#path, '', { version }).delete(marker).commit({ signal });
    } catch (error) {
      // The marker is gone, or the ACL forbids its deletion.
      if (!ZkError.is(error) || error.path !== marker) throw error;
      await this.#clear(null, signal);
    }
  }

  #end(why: string): void {
    this.#cancelTimer?.();
    this.#over.abort(new LostError(this.#path, 'released', why));
  }
}

/** An exclusive lease with a fixed duration, see `lease`. */
export class Lease {
  /** Path of the lease. */
  readonly path: string;
  readonly #zk: Client;
  readonly #options: LeaseOptions;
  readonly #id: string;
  readonly #time: ServerTime;

  /** @internal */
  constructor(zk: Client, path: string, options: LeaseOptions = {}) {
    checkRecipe('a lease', { zk, path, options }, known);
    this.#zk = withRetries(zk);
    this.path = path;
    this.#options = options;
    this.#id = options.id ?? `${identityOf(zk, {}).id}:${zk.clock.uuid()}`;
    this.#time = ServerTime.at(zk, join(path, 'clock'), options);
  }

  /**
   * Takes the lease for `ms` milliseconds of the servers' clock. Returns null when another process has it. Taking it again
   * restarts the term.
   */
  async tryAcquire(ms: number, options: CallSignal = {}): Promise<HeldLease | null> {
    const signal = signalOf('tryAcquire', options);
    checkOptions('tryAcquire', { ms }, { ms: kinds.span });
    if (ms === 0) throw new RangeError('a lease must last longer than 0 ms');
    const data = JSON.stringify({ holder: this.#id, ms } satisfies Written);
    const backoff = new Backoff(this.#zk);
    for (;;) {
      signal?.throwIfAborted();
      const read = await this.#read(signal);
      if (read !== null && (await abortable(this.#isTaken(read), signal))) return null;
      const sentAt = this.#zk.clock.now();
      try {
        const stat = await this.#write(read, data, signal);
        // `guard` must be able to check the version, so renew the lease at once.
        if (stat.version === uncheckableVersion) continue;
        const marker = await this.#mark(stat, signal).catch(async (error: unknown) => {
          // An ACL may allow only the lease's own node. Its version then guards alone.
          if (ZkError.is(error, 'NoAuth')) return null;
          // Others may have used the quota that a release has freed.
          if (read !== null && ZkError.is(error, 'QuotaExceeded')) return null;
          // After a renewal, the caller still relies on the earlier term.
          const isNew = read?.written?.holder !== this.#id;
          if (isNew && (signal?.aborted === true || !mayTryAgain(error))) await this.#giveBack(stat, error, signal);
          throw error;
        });
        const { acl } = this.#options;
        if (marker !== false) return new HeldLease(this.#zk, this.path, stat, { ms, sentAt, marker, acl });
      } catch (error) {
        signal?.throwIfAborted();
        if (!mayTryAgain(error)) throw error;
        await backoff.after(error, signal);
      }
    }
  }

  /** Returns the current holder; null when there is none. */
  async holder(options: CallSignal = {}): Promise<LeaseHolder | null> {
    const signal = signalOf('holder', options);
    const read = await this.#read(signal);
    if (read === null) return null;
    const { written, stat } = read;
    if (written === null) return null;
    const until = endOf(written, stat);
    return (await abortable(this.#time.atLeast(), signal)) < until
      ? { id: written.holder, until: new Date(until) }
      : null;
  }

  async #isTaken({ written, stat }: Read): Promise<boolean> {
    if (written === null || written.holder === this.#id) return false;
    return (await this.#time.atLeast()) < endOf(written, stat);
  }

  async #write(read: Read | null, data: string, signal: AbortSignal | undefined): Promise<Stat> {
    const { acl = 'open' } = this.#options;
    if (read !== null) return await setAt(this.#zk, this.path, data, { version: read.stat.version, signal });
    return (await this.#zk.create(this.path, data, { acl, parents: 'container', parentsAcl: acl, signal })).stat;
  }

  /** Frees a lease that its caller does not get. A caller that has run out of time does not wait for that. */
  async #giveBack(stat: Stat, error: unknown, signal: AbortSignal | undefined): Promise<void> {
    const unused = new HeldLease(this.#zk, this.path, stat, { ms: 0, sentAt: 0, marker: null });
    // If this fails too, the lease expires, and the caller gets the first error.
    const released = unused.release().catch(() => undefined);
    if (!ZkError.is(error, 'OperationTimeout')) await abortable(released, signal);
  }

  /** Returns the marker for `guard`, and creates it if it is missing. False if the lease was deleted meanwhile. */
  async #mark(stat: Stat, signal: AbortSignal | undefined): Promise<string | false> {
    const marker = join(this.path, markerName(stat));
    // Not `exists`, for which older servers skip the ACL that `check` applies.
    if (stat.numChildren > 0 && (await this.#read(signal, marker)) !== null) return marker;
    if (epochOf(stat.mzxid) !== epochOf(stat.czxid)) await this.#dropOlderMarkers(stat, signal);
    const options = { acl: this.#options.acl ?? 'open', signal };
    try {
      await this.#zk.create(marker, '', options);
    } catch (error) {
      if (!ZkError.is(error, 'BadArguments')) throw error;
      // A tree at its limit still admits a container. If a server removes it as unused, the guard fails, which is safe.
      await this.#zk.create(marker, '', { ...options, mode: 'container' });
    }
    return (await this.#zk.exists(this.path, { signal }))?.czxid === stat.czxid && marker;
  }

  /** A later holder's marker stays, in case this process has paused. */
  async #dropOlderMarkers({ czxid, mzxid }: Stat, signal: AbortSignal | undefined): Promise<void> {
    for (const name of (await this.#zk.children(this.path, { signal })).children) {
      const [, lease, epoch = '0']: (string | undefined)[] = /^z-([\da-f]+)(?:-([\da-f]+))?$/.exec(name) ?? [];
      if (lease !== czxid.toString(16) || BigInt(`0x${epoch}`) >= epochOf(mzxid)) continue;
      await this.#zk.delete(join(this.path, name), { signal }).catch((error: unknown) => {
        if (!ZkError.is(error, 'NoNode') && !ZkError.is(error, 'NoAuth') && !ZkError.is(error, 'NotEmpty')) throw error;
      });
    }
  }

  async #read(signal: AbortSignal | undefined, path = this.path): Promise<Read | null> {
    try {
      const { data, stat } = await this.#zk.get(path, { signal });
      return { written: parse(new TextDecoder().decode(data), path), stat };
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return null;
      throw error;
    }
  }
}

const epochOf = (zxid: bigint): bigint => zxid >> 32n;

/** A restore of a subtree recognizes these names, and leaves such nodes out. */
const markerName = ({ czxid, mzxid }: Stat): string =>
  `z-${czxid.toString(16)}${epochOf(mzxid) === epochOf(czxid) ? '' : `-${epochOf(mzxid).toString(16)}`}`;

/** After an ambiguous write, `tryAcquire` reads again. If the lease is ours, the next write renews it. */
const mayTryAgain = (error: unknown): boolean =>
  !ZkError.is(error, 'OperationTimeout') && (isAmbiguous(error) || isLostRace(error));

/** Server time at which the lease ends. Adds 1 ms, because mtime is rounded down. */
const endOf = ({ ms }: Written, { mtime }: Stat): number => mtime.getTime() + 1 + ms;

function parse(text: string, path: string): Written | null {
  if (text === '') return null;
  const { holder, ms } = storedFields(text, path);
  if (typeof holder === 'string' && typeof ms === 'number') return { holder, ms };
  throw new ConflictError(`${path} does not hold a lease: expected JSON with "holder" and "ms"`);
}

/**
 * An exclusive lease with a fixed duration. It stays held even if the process exits or its session expires. Useful for
 * periodic work that any one process may do. The holder's object renews it, so such work needs a new one for each attempt.
 * @example
 * const held = await lease(zk, '/leases/report').tryAcquire(3_600_000);
 * if (held !== null) await writeReport();
 */
export const lease = (zk: Client, path: string, options: LeaseOptions = {}): Lease => new Lease(zk, path, options);
