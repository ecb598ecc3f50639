// Keeps the data files within their budget (log/disk-plan.ts). It measures them as they grow, requests snapshots, purges,
// and slows the log down while that work lags behind. It follows the files, so a restart resets nothing.

import { planDisk } from '../log/disk-plan.ts';
import type { DiskPlan, DiskPolicy, DiskUsage } from '../log/disk-plan.ts';
import type { Disk, DiskMeter } from './disk.ts';
import { run, wait } from './steps.ts';
import type { Steps, Task } from './steps.ts';
import type { Time } from './storage.ts';

export type BudgetEvent =
  /** `plan` is undefined while purging is disabled. */
  | { readonly kind: 'checked'; readonly plan: DiskPlan | undefined; readonly removed: readonly string[] }
  | { readonly kind: 'failed'; readonly error: Error };

export interface BudgetParts {
  readonly disk: Disk;
  readonly time: Pick<Time, 'moment' | 'at'>;
  /** From 0 to 1, different on each server, so that they do not all write snapshots at the same moment. */
  readonly jitter: number;
  readonly syncLimitMs: number;
  /** Measures the files. Never calls back synchronously. */
  readonly survey: Task<DiskUsage>;
  /** Undefined while purging is disabled. */
  readonly policy: (usage: DiskUsage) => DiskPolicy | undefined;
  readonly treeBytes: () => number;
  readonly requestSnapshot: () => void;
  readonly report: (event: BudgetEvent) => void;
}

/** The longest waits for a snapshot or a purge: of an append, of one that does not fit, and of a leader's snapshot. */
const delayMs = { usual: 500, full: 30_000, install: 300_000 };
const preallocatedBytesMax = 2 ** 21;
/** A purge deletes whole files, so one log must not hold too much of the history. */
const logFileBytesMax = 2 ** 30;
const jitterShare = 0.2;

export class DiskBudget implements DiskMeter {
  readonly #parts: BudgetParts;
  /** Bytes written since the last survey began, and the number at which the next one is due. */
  #grown = 0;
  #grownMax = Infinity;
  /** Bytes appended since no check or snapshot was last in progress, and the number above which appends are delayed. */
  #lead = 0;
  #leadMax = Infinity;
  /** Free bytes at the last survey: for a snapshot, for the log, and for the log beside the next snapshot. */
  #free = { snapshot: Infinity, log: Infinity, spare: Infinity };
  /**
   * Bytes that the server may write before it makes room. A check renews it only if no volume is short, or after making
   * room. So another program alone never causes a purge.
   */
  #allowance = Infinity;
  /** The server's own writes have used up the allowance during the present shortage. */
  #hasNeededRoom = false;
  /** The sizes of an append and of a leader's snapshot that did not fit, until the next check. */
  #waiting = { logBytes: 0, incomingBytes: 0 };
  #snapshotsBegun = 0;
  #snapshotsEnded = 0;
  #isSnapshotRequested = false;
  #isChecking = false;
  #isCheckDue = false;
  #isPurgeDue = false;
  #isStopped = false;
  /** Ends the delay of the waiting append. */
  #resume: (() => void) | undefined;
  /** The room that would end that delay early. */
  #awaitedRoom: number | undefined;

  constructor(parts: BudgetParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#parts.disk.meter = this;
    this.check();
  }

  stop(): void {
    this.#isStopped = true;
    this.#parts.disk.meter = undefined;
    this.#resume?.();
  }

  get isIdle(): boolean {
    return !this.#isChecking && this.#snapshotsBegun === this.#snapshotsEnded;
  }

  /** Deletes what has expired, even if the files are within the budget. */
  purge(): void {
    this.#isPurgeDue = true;
    this.check();
  }

  /** Measures the files, and does what the budget requires. */
  check(): void {
    this.#isCheckDue = true;
    this.#advance();
  }

  /** Log bytes that fit, beside a snapshot in progress. */
  get #logRoom(): number {
    return (this.#snapshotsBegun === this.#snapshotsEnded ? this.#free.log : this.#free.spare) - this.#grown;
  }

  beforeAppend(bytes: number): Task | undefined {
    if (bytes > this.#logRoom) this.#makeRoom(bytes, 0);
    if (this.isIdle) return undefined;
    this.#lead += bytes;
    // Waiting for a snapshot and its purge is better than a full volume. The log also grows by its preallocation.
    const needed = bytes + Math.min(this.#lead, preallocatedBytesMax);
    if (needed > this.#logRoom) return this.#delay(delayMs.full, needed);
    if (this.#lead <= Math.min(this.#leadMax, this.#logRoom)) return undefined;
    return this.#delay(Math.min(delayMs.usual, this.#parts.syncLimitMs / 4));
  }

  /** A member that synchronizes has no clients, so it waits for the whole purge. */
  beforeInstall(bytes: number): Task | undefined {
    if (bytes <= (this.#free.snapshot - this.#grown) / 2) return undefined;
    this.#makeRoom(0, bytes);
    return this.#delay(delayMs.install);
  }

  #makeRoom(logBytes: number, incomingBytes: number): void {
    this.#waiting = { logBytes, incomingBytes };
    this.#allowance = -1;
    this.check();
  }

  appended(bytes: number): void {
    this.#grown += bytes;
    this.#spend(bytes);
  }

  snapshotBegan(): void {
    this.#snapshotsBegun++;
    this.#spend(this.#parts.treeBytes());
  }

  #spend(bytes: number): void {
    this.#allowance -= bytes;
    if (this.#allowance < 0 || this.#grown >= this.#grownMax) this.check();
  }

  snapshotEnded(bytes: number): void {
    this.#snapshotsEnded++;
    this.#grown += bytes;
    // After a failure, the next attempt waits until the log has grown by another step.
    this.#isCheckDue ||= this.#isSnapshotRequested && bytes > 0;
    this.#isSnapshotRequested = false;
    this.#advance();
  }

  #delay(ms: number, awaitedRoom?: number): Task {
    return (done) => {
      const { time } = this.#parts;
      const cancel = time.at(time.moment().now + ms, () => this.#resume?.());
      this.#awaitedRoom = awaitedRoom;
      this.#resume = () => {
        this.#resume = undefined;
        cancel();
        done(undefined);
      };
    };
  }

  #advance(): void {
    if (this.#isChecking) return;
    if (!this.#isStopped && (this.#isCheckDue || this.#grown >= this.#grownMax)) {
      this.#isChecking = true;
      run(this.#check(), (error) => {
        this.#isChecking = false;
        if (error !== undefined && !this.#isStopped) this.#parts.report({ kind: 'failed', error });
        this.#advance();
      });
    } else if (this.isIdle) {
      this.#lead = 0;
      this.#resume?.();
    }
  }

  *#check(): Steps {
    const parts = this.#parts;
    const [isPurgeDue, snapshotsEnded] = [this.#isPurgeDue, this.#snapshotsEnded];
    this.#isCheckDue = this.#isPurgeDue = false;
    const [makesRoom, { logBytes, incomingBytes }] = [this.#allowance < 0, this.#waiting];
    const isWriting = snapshotsEnded < this.#snapshotsBegun;
    if (makesRoom) this.#allowance = Infinity;
    this.#waiting = { logBytes: 0, incomingBytes: 0 };
    this.#grown = 0;
    const usage = yield* wait(parts.survey);
    if (this.#isStopped) return;
    const policy = parts.policy(usage);
    const { wall } = parts.time.moment();
    const plan = policy && planDisk(usage, { ...policy, makesRoom, incomingBytes }, parts.treeBytes(), wall);
    this.#adopt(plan, usage);
    if (this.#awaitedRoom !== undefined && this.#awaitedRoom <= this.#logRoom) this.#resume?.();
    if (plan === undefined) return parts.report({ kind: 'checked', plan, removed: [] });
    this.#hasNeededRoom = plan.isShort && (makesRoom || this.#hasNeededRoom);
    // The survey may have missed a snapshot that was in progress.
    if (snapshotsEnded === this.#snapshotsBegun && (!plan.isShort || this.#hasNeededRoom)) this.#pace(plan, usage);
    const removed = plan.hasExpired && (isPurgeDue || plan.mustPurge) ? yield* this.#purge(plan) : [];
    parts.report({ kind: 'checked', plan, removed });
    this.#isCheckDue ||= removed.length > 0;
    // The append still waits, and the next check tells whether the purge has freed enough.
    if (removed.length > 0) this.#waiting.logBytes ||= logBytes;
    else if (logBytes > 0 && plan.spareBytes < 0 && snapshotsEnded === this.#snapshotsEnded && isWriting)
      parts.disk.abandonSnapshots('it does not fit, and the transaction log needs its disk space');
  }

  #adopt(plan: DiskPlan | undefined, { snapVolume, logVolume = snapVolume }: DiskUsage): void {
    this.#free = plan
      ? { snapshot: snapVolume.freeBytes, log: logVolume.freeBytes, spare: plan.spareBytes }
      : { snapshot: Infinity, log: Infinity, spare: Infinity };
    this.#grownMax = plan?.stepBytes ?? Infinity;
    this.#leadMax = plan?.leadBytes ?? Infinity;
    const allowance = Math.min(this.#grownMax - this.#grown, this.#logRoom / 2);
    this.#allowance = Math.min(
      Math.max(0, allowance),
      plan?.isShort === true || this.#allowance < 0 ? this.#allowance : Infinity,
    );
  }

  #pace({ intervalBytes, tailBytes, hasRoomForSnapshot }: DiskPlan, { logs, snapshots }: DiskUsage): void {
    const open = logs.at(-1) ?? { zxid: Infinity, bytes: 0 };
    // A snapshot on demand does not roll the log, whose growth would then never count as later than that snapshot.
    const isOverlapping = open.zxid <= (snapshots.at(-1)?.zxid ?? -1);
    if (open.bytes >= Math.min(isOverlapping ? intervalBytes / 2 : intervalBytes, logFileBytesMax))
      this.#parts.disk.roll();
    const left = intervalBytes * (1 - jitterShare * this.#parts.jitter) - tailBytes;
    if (left > 0) this.#grownMax = Math.min(this.#grownMax, Math.max(left, this.#grownMax / 8));
    else if (hasRoomForSnapshot) {
      this.#isSnapshotRequested = true;
      this.#parts.requestSnapshot();
    }
  }

  #purge(plan: DiskPlan): Steps<readonly string[]> {
    return wait((done) => this.#parts.disk.purge(plan.keep, done, plan));
  }
}
