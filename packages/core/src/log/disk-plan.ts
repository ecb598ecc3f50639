// The disk budget as a pure function: from the files and the free space, decides when the next snapshot is due and how
// much history a purge retains. History goes only for its age, for its size limit, or to make room for the server's own
// writes. Set-aside data is the operator's, and counts like another program's. hosting/disk-budget.ts carries this out.

export interface MeasuredFile {
  readonly zxid: number;
  readonly bytes: number;
  readonly modified: number;
  /** From before a takeover. A purge only moves it, so it counts like another program's. */
  readonly isTakenOver?: boolean;
}

/** The directories of one name, such as `damaged-…`, below the snapshot directory and the log directory. */
export interface MeasuredAside {
  readonly name: string;
  readonly snapBytes: number;
  readonly logBytes: number;
}

/** Both sizes are Infinity if the file system does not report them. */
export interface Volume {
  readonly bytes: number;
  readonly freeBytes: number;
}

/** Every list is sorted oldest first, and includes the files kept from before a SNAP. */
export interface DiskUsage {
  readonly snapshots: readonly MeasuredFile[];
  readonly logs: readonly MeasuredFile[];
  readonly labels: readonly MeasuredFile[];
  readonly asides: readonly MeasuredAside[];
  /** The part of the next snapshot that is already written. */
  readonly temporaryBytes: number;
  readonly snapVolume: Volume;
  /** Undefined if the logs are on the volume of the snapshots. */
  readonly logVolume: Volume | undefined;
}

export interface DiskPolicy {
  /** Snapshots to retain whatever their size, and the fewest to retain if a volume would otherwise fill. */
  readonly keep: number;
  readonly keepMin: number;
  /** The period of history to retain within `bytesMax`. */
  readonly retainMs: number;
  readonly bytesMax: number;
  /** Snapshots come early enough for the files to fit this size. With Infinity, only the free space counts. */
  readonly paceBytes: number;
  /** The least log that is worth a snapshot. */
  readonly logBytesMin: number;
  /** The zxids from which backups will continue, and the size up to which their logs are retained. */
  readonly backups?: { readonly zxids: readonly number[]; readonly bytesMax: number };
  /** The server's own writes need space, so a volume that is short shortens the history. */
  readonly makesRoom?: boolean;
  /** The size of a snapshot that a leader has sent, and that is not written yet. */
  readonly incomingBytes?: number;
}

export interface DiskPlan {
  /** The size of the history, and its limit. */
  readonly bytes: number;
  readonly bytesMax: number;
  /** A purge retains `keep` snapshots, those from the zxid `keepFrom` on, and the logs from `logsFrom` on. */
  readonly keep: number;
  readonly keepFrom: number;
  readonly logsFrom: number;
  /** A purge would delete something, so it is worth verifying the snapshots. */
  readonly hasExpired: boolean;
  /** A volume lacks the reserve for the next snapshot and the writes until then. */
  readonly isShort: boolean;
  /** The purge cannot wait for its interval. */
  readonly mustPurge: boolean;
  /** Log bytes between two snapshots, and since the newest one. */
  readonly intervalBytes: number;
  readonly tailBytes: number;
  readonly hasRoomForSnapshot: boolean;
  /** Growth after which this plan is out of date. */
  readonly stepBytes: number;
  /** Log bytes that may be appended while a snapshot or a purge is in progress. */
  readonly leadBytes: number;
  /** Log bytes that fit on the volume besides the next snapshot. */
  readonly spareBytes: number;
}

/** Bytes in the snapshot directory and in the log directory. */
type Sizes = Omit<MeasuredAside, 'name'>;

/** A volume, seen from the history. */
interface Space {
  /** The part of `sizes` that is on this volume. */
  readonly share: (sizes: Sizes) => number;
  readonly free: number;
  /** The free space plus what snapshots, logs and labels take. */
  readonly room: number;
  /** The size of the next snapshot on this volume. */
  readonly snapshot: number;
}

/** The share of its room that the history leaves free, besides the next snapshot. */
const reserveShare = 0.2;

const total = ({ snapBytes, logBytes }: Sizes): number => snapBytes + logBytes;
const sumOf = (files: readonly MeasuredFile[]): number => files.reduce((sum, { bytes }) => sum + bytes, 0);
const own = (files: readonly MeasuredFile[]): MeasuredFile[] => files.filter(({ isTakenOver }) => isTakenOver !== true);
export const asideBytes = (asides: readonly MeasuredAside[]): number =>
  asides.reduce((sum, one) => sum + total(one), 0);

/** The last file that begins before `zxid`, and all later ones. */
export function reaching<T extends { readonly zxid: number }>(files: readonly T[], zxid = Infinity): T[] {
  const last = files.findLastIndex((file) => file.zxid < zxid);
  return files.slice(Math.max(0, last));
}

/** The size of the files that cover `zxid` and everything after it, and of the logs from `logsFrom` on. */
function sizesFrom({ snapshots, logs, labels }: DiskUsage, zxid: number, logsFrom = Infinity): Sizes {
  const from = (files: readonly MeasuredFile[], first = Math.min(zxid, logsFrom)): number =>
    sumOf(own(reaching(files, first + 1)));
  return { snapBytes: from(snapshots, zxid) + from(labels), logBytes: from(logs) };
}

/** `treeBytes` is the size of an uncompressed snapshot of the present tree, and `wall` the time. */
export function planDisk(usage: DiskUsage, policy: DiskPolicy, treeBytes: number, wall: number): DiskPlan {
  return new Planner(usage, policy, treeBytes).plan(wall);
}

class Planner {
  readonly #usage: DiskUsage;
  readonly #policy: DiskPolicy;
  readonly #history: Sizes;
  readonly #tailBytes: number;
  /** The larger of the newest snapshot and the next one. */
  readonly #snapshotBytes: number;
  /** The first has the snapshots, the last the logs. */
  readonly #spaces: readonly Space[];

  constructor(usage: DiskUsage, policy: DiskPolicy, treeBytes: number) {
    const { snapVolume, logVolume } = usage;
    const newest = usage.snapshots.at(-1) ?? { zxid: -1, bytes: 0 };
    this.#usage = usage;
    this.#policy = policy;
    this.#history = sizesFrom(usage, -1);
    this.#tailBytes = sumOf(usage.logs.filter(({ zxid }) => zxid > newest.zxid));
    // The second estimate is the better one for compressed snapshots.
    const next = policy.incomingBytes || Math.min(treeBytes, newest.bytes + this.#tailBytes);
    this.#snapshotBytes = Math.max(newest.bytes, next);
    const space = (share: Space['share'], free: number, snapshot: number): Space => {
      return { share, free, snapshot, room: free + share(this.#history) };
    };
    const free = snapVolume.freeBytes + usage.temporaryBytes;
    this.#spaces =
      logVolume === undefined
        ? [space(total, free, next)]
        : [space((sizes) => sizes.snapBytes, free, next), space((sizes) => sizes.logBytes, logVolume.freeBytes, 0)];
  }

  plan(wall: number): DiskPlan {
    const { snapshots, logs, temporaryBytes, logVolume } = this.#usage;
    const { retainMs, logBytesMin, keepMin, bytesMax, makesRoom = false } = this.#policy;
    const oldestOf = (count: number): number => snapshots.at(-count)?.zxid ?? -1;
    let fitting = this.#policy.keep;
    while (fitting > keepMin && this.#isShortWith(sizesFrom(this.#usage, oldestOf(fitting)))) fitting--;
    const keep = makesRoom ? fitting : this.#policy.keep;
    const intervalBytes = this.#interval(fitting);
    const stepMax = Math.max(bytesMax / 16, this.#snapshotBytes / 4, logBytesMin);
    const historyMax = bytesMax - this.#snapshotBytes - stepMax;
    const logsFrom = this.#oldestUnfetched(oldestOf(keep), historyMax);
    const keepFrom = retainMs === 0 ? Infinity : this.#oldestRetained(wall - retainMs, logsFrom, historyMax);
    const first = Math.min(keepFrom, oldestOf(keep));
    const hasOldLog = (own(logs).at(1)?.zxid ?? Infinity) <= Math.min(first, logsFrom);
    const hasOldSnapshot = (own(snapshots).at(0)?.zxid ?? Infinity) < first;
    const isShort = this.#isShortWith(this.#history);
    const logSpace = this.#spaces.at(-1)!;
    return {
      bytes: total(this.#history) + temporaryBytes,
      bytesMax: Math.floor(bytesMax),
      keep,
      keepFrom,
      logsFrom,
      hasExpired: snapshots.length >= keep && (hasOldSnapshot || hasOldLog),
      isShort,
      mustPurge: (isShort && makesRoom) || total(this.#history) > historyMax,
      intervalBytes,
      tailBytes: this.#tailBytes,
      hasRoomForSnapshot: this.#spaces[0].free > this.#spaces[0].snapshot,
      stepBytes: Math.min(intervalBytes / 2, stepMax),
      // A log with a volume of its own waits for the snapshot disk only to keep that volume from filling.
      leadBytes: logVolume === undefined ? intervalBytes / 2 : logVolume.freeBytes / (keep + 2),
      spareBytes: logSpace.free - logSpace.snapshot,
    };
  }

  #isShortWith(history: Sizes): boolean {
    const { logBytesMin } = this.#policy;
    return this.#spaces.some(
      ({ share, room, snapshot }) =>
        share(history) + snapshot > Math.min(room * (1 - reserveShare), room - 2 * logBytesMin),
    );
  }

  /**
   * Just before a purge there are `keep + 1` snapshots and `keep + 2` logs: one log overlaps the oldest snapshot, and one
   * has grown while the newest was written.
   */
  #interval(keep: number): number {
    const { paceBytes, logBytesMin } = this.#policy;
    const { free, room, snapshot } = this.#spaces.at(-1)!;
    const fitting = (bytes: number, snapshotBytes: number): number => (bytes - (keep + 1) * snapshotBytes) / (keep + 2);
    const forLimit = fitting(paceBytes, this.#snapshotBytes);
    // An old, long log goes only after `keep` more snapshots, so those must fit into the free space.
    const forVolume = Math.min(fitting(room * (1 - reserveShare), snapshot), free / (keep + 1));
    // Against a snapshot storm: the limit is worth one byte of snapshot per byte of log, and the volume four, or as
    // many as it takes for the logs to fit at all.
    const least = Math.min(this.#snapshotBytes / 4, (room - 2 * snapshot) / (2 * (keep + 2)));
    return Math.max(Math.min(Math.max(forLimit, this.#snapshotBytes), forVolume), least, logBytesMin);
  }

  #fits(zxid: number, logsFrom: number, bytesMax: number): boolean {
    const sizes = sizesFrom(this.#usage, zxid, logsFrom);
    return total(sizes) <= bytesMax && !(this.#policy.makesRoom === true && this.#isShortWith(sizes));
  }

  /** The oldest zxid from which a backup can continue, if its logs fit beside the snapshots from `kept` on. */
  #oldestUnfetched(kept: number, historyMax: number): number {
    const { zxids = [], bytesMax = 0 } = this.#policy.backups ?? {};
    const firstLogged = this.#usage.logs.at(0)?.zxid ?? Infinity;
    const limit = Math.min(historyMax, bytesMax);
    return Math.min(...zxids.filter((zxid) => zxid + 1 >= firstLogged && this.#fits(kept, zxid, limit)));
  }

  /** The zxid of the last snapshot at or before the time `since`, or of a later one if the files would not fit. */
  #oldestRetained(since: number, logsFrom: number, bytesMax: number): number {
    // Snapshots from before the oldest log lead nowhere.
    const snapshots = reaching(this.#usage.snapshots, this.#usage.logs.at(0)?.zxid);
    const young = snapshots.slice(
      Math.max(
        0,
        snapshots.findLastIndex(({ modified }) => modified <= since),
      ),
    );
    return young.find(({ zxid }) => this.#fits(zxid, logsFrom, bytesMax))?.zxid ?? Infinity;
  }
}
