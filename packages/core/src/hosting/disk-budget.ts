// Keeps the data files within their budget (log/disk-plan.ts). It measures them as they grow, requests snapshots, purges,
// and slows the log down while that work lags behind. It follows the files, so a restart resets nothing.

import { planDisk } from '../log/disk-plan.ts';
import type { MeasuredAside, DiskPlan, DiskPolicy, DiskUsage } from '../log/disk-plan.ts';
import type { Disk, DiskMeter } from './disk.ts';
import { run, wait } from './steps.ts';
import type { Steps, Task } from './steps.ts';
import type { Time } from './storage.ts';

export type BudgetEvent =
  /** `plan` is undefined while purging is disabled. */
  | { readonly kind: 'checked'; readonly plan: DiskPlan | undefined; readonly removed: readonly string[] }
  | ({ readonly kind: 'asideDeleted' } & MeasuredAside)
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
  /** Until a member serves, the ensemble may need its set-aside data to recover. */
  readonly isServing: () => boolean;
  readonly requestSnapshot: () => void;
  readonly removeAside: (name: string) => Task;
  readonly report: (event: BudgetEvent) => void;
}

/**
 * Longest delay of one append. Usually the member keeps making progress, however long a snapshot takes. But a stall is
 * better than a full volume, which halts it.
 */
const delayMsMax = { usual: 500, nearlyFull: 30_000 };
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
  /** Bytes that can still be appended without filling the volume. */
  #spare = Infinity;
  #snapshotsBegun = 0;
  #snapshotsEnded = 0;
  #isSnapshotRequested = false;
  #isChecking = false;
  #isCheckDue = false;
  #isPurgeDue = false;
  #isStopped = false;
  /** Ends the delay of the waiting append. */
  #resume: (() => void) | undefined;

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

  beforeAppend(bytes: number): Task | undefined {
    if (this.isIdle) return undefined;
    this.#lead += bytes;
    if (bytes > this.#spare) return this.#delay(delayMsMax.nearlyFull);
    if (this.#lead <= this.#leadMax) return undefined;
    // Well below syncLimit, or the delay itself would count as a stalled disk.
    return this.#delay(Math.min(delayMsMax.usual, this.#parts.syncLimitMs / 4));
  }

  appended(bytes: number): void {
    this.#grown += bytes;
    this.#spare -= bytes;
    if (this.#grown >= this.#grownMax) this.#advance();
  }

  snapshotBegan(): void {
    this.#snapshotsBegun++;
  }

  snapshotEnded(bytes: number): void {
    this.#snapshotsEnded++;
    this.#grown += bytes;
    // After a failure, the next attempt waits until the log has grown by another step.
    this.#isCheckDue ||= this.#isSnapshotRequested && bytes > 0;
    this.#isSnapshotRequested = false;
    this.#advance();
  }

  #delay(ms: number): Task {
    return (done) => {
      const { time } = this.#parts;
      const cancel = time.at(time.moment().now + ms, () => this.#resume?.());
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
    this.#grown = 0;
    const usage = yield* wait(parts.survey);
    if (this.#isStopped) return;
    const policy = parts.policy(usage);
    const plan = policy && planDisk(usage, policy, parts.treeBytes(), parts.time.moment().wall);
    this.#grownMax = plan?.stepBytes ?? Infinity;
    this.#leadMax = plan?.leadBytes ?? Infinity;
    this.#spare = (plan?.spareBytes ?? Infinity) - this.#grown;
    if (plan === undefined) return parts.report({ kind: 'checked', plan, removed: [] });
    // The survey may have missed a snapshot that was in progress.
    if (snapshotsEnded === this.#snapshotsBegun) this.#pace(plan, usage);
    const removed = plan.hasExpired && (isPurgeDue || plan.mustPurge) ? yield* this.#purge(plan) : [];
    parts.report({ kind: 'checked', plan, removed });
    if (removed.length > 0) this.#isCheckDue = true;
    if (plan.aside === undefined || this.#isStopped || !parts.isServing()) return;
    yield parts.removeAside(plan.aside.name);
    parts.report({ kind: 'asideDeleted', ...plan.aside });
    this.#isCheckDue = true;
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

  #purge({ keep, keepFrom }: DiskPlan): Steps<readonly string[]> {
    return wait((done) => this.#parts.disk.purge(keep, done, keepFrom));
  }
}
