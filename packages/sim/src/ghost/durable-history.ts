// The part of a server's history that certainly survives a power failure, as recovery would replay it: the latest
// durable snapshot and the transactions of all durable log files. It is updated with every record, and reads a file
// again only after truncations and renames. It shares nothing with recovery except the checksum.

import { adler32, decodeText } from '@corral/protocol';
import type { SimDisk } from '../disk/disk.ts';
import { hashBytes } from '../base/trace.ts';
import type { SimFile } from '../disk/sim-file.ts';
import { dataDir, onlyVoterFile } from '../base/addresses.ts';

export interface LoggedTxn {
  readonly zxid: number;
  readonly hash: number;
}

interface ParsedLog {
  readonly txns: LoggedTxn[];
  /** File offset after the last parsed record. */
  at: number;
}

/** The zxid in the name of a log or a snapshot. */
interface ParsedName {
  readonly log: number | undefined;
  readonly snapshot: number | undefined;
}

const logPrefix = `${dataDir}/log.`;
const snapshotPrefix = `${dataDir}/snapshot.`;
const acceptedFile = `${dataDir}/acceptedEpoch`;
const currentFile = `${dataDir}/currentEpoch`;
const historyIdFile = `${dataDir}/historyId`;
const rosterFile = `${dataDir}/roster`;
const headerBytes = 16;
const prefixBytes = 12;
const twoTo32 = 4294967296;

export class DurableHistory {
  readonly #disk: SimDisk;
  readonly #parsed = new Map<SimFile, ParsedLog>();
  readonly #names = new Map<string, ParsedName>();
  #isStale = true;
  #txns: LoggedTxn[] = [];
  readonly #byZxid = new Map<number, LoggedTxn>();
  #base = 0;
  #snapshots: number[] = [];
  #epochs: { accepted: number; current: number } = { accepted: 0, current: 0 };
  /** Called with the transactions that are no longer durable. */
  shrunk: ((removed: readonly LoggedTxn[]) => void) | undefined;
  /** Called for each transaction that becomes durable, in log order. */
  added: ((txn: LoggedTxn, previous: LoggedTxn | undefined) => void) | undefined;

  constructor(disk: SimDisk) {
    this.#disk = disk;
  }

  // Queries of the durable state.

  /** Zxid of the newest durable snapshot; 0 if there is none. */
  get base(): number {
    this.#refresh();
    return this.#base;
  }

  /** Durable snapshots, oldest first. */
  get snapshots(): readonly number[] {
    this.#refresh();
    return this.#snapshots;
  }

  /** The last durable zxid. */
  get last(): number {
    this.#refresh();
    return Math.max(this.#base, this.#txns.at(-1)?.zxid ?? 0);
  }

  get txns(): readonly LoggedTxn[] {
    this.#refresh();
    return this.#txns;
  }

  find(zxid: number): LoggedTxn | undefined {
    this.#refresh();
    return this.#byZxid.get(zxid);
  }

  get acceptedEpoch(): number {
    this.#refresh();
    return this.#epochs.accepted;
  }

  get currentEpoch(): number {
    this.#refresh();
    return this.#epochs.current;
  }

  /** The epoch in which the server has recorded that it is the only voter; 0 if there is none. */
  get onlyVoter(): number {
    return this.#number(onlyVoterFile);
  }

  /** The durable key from which session passwords are derived; empty if there is none. */
  get sessionKey(): string {
    const file = this.#disk.durableNames.get(rosterFile);
    return file === undefined ? '' : decodeText(file.durable, 0, file.safeSize).split(' ')[0];
  }

  /** The durable id of the ensemble's history. 0: none; negative: tentative; positive: final. */
  get historyId(): number {
    const file = this.#disk.durableNames.get(historyIdFile);
    return file === undefined ? 0 : Number(decodeText(file.durable, 0, file.safeSize)) || 0;
  }

  // Notifications from the simulated disk.

  grown(path: string, file: SimFile): void {
    if (this.#isStale || this.#nameOf(path).log === undefined) {
      this.#isStale = true;
      return;
    }
    if (this.#disk.durableNames.get(path) !== file || this.#disk.hasPendingNames) {
      this.#isStale = true;
      return;
    }
    const parsed = this.#parsed.get(file);
    if (parsed === undefined) {
      this.#isStale = true;
      return;
    }
    const from = parsed.txns.length;
    parse(file, parsed);
    for (const txn of parsed.txns.slice(from)) {
      if (txn.zxid <= this.last) {
        this.#isStale = true;
        return;
      }
      this.#append(txn);
    }
  }

  changed(path: string): void {
    this.#isStale = true;
    const file = this.#disk.names.get(path);
    if (path === '/') this.#parsed.clear();
    else if (file !== undefined) this.#parsed.delete(file);
  }

  #append(txn: LoggedTxn): void {
    const previous = this.#txns.at(-1);
    this.#txns.push(txn);
    this.#byZxid.set(txn.zxid, txn);
    this.added?.(txn, previous);
  }

  #refresh(): void {
    if (!this.#isStale) return;
    this.#isStale = false;
    const before = this.#txns;
    const logs: { zxid: number; file: SimFile }[] = [];
    const snapshots: number[] = [];
    for (const [path, file] of this.#disk.durableNames) {
      const { log, snapshot } = this.#nameOf(path);
      if (log !== undefined && !this.#disk.mayVanish(path)) {
        // If an unsynced rename replaces a log with a truncated copy, only the records in both files are durable.
        const copy = this.#disk.names.get(path)!;
        const isCut = copy !== file && this.#read(copy).txns.length < this.#read(file).txns.length;
        logs.push({ zxid: log, file: isCut ? copy : file });
      }
      // A snapshot being overwritten still counts: a power loss leaves the old or the new file, with the same zxid.
      if (snapshot !== undefined && !this.#disk.mayVanish(path)) snapshots.push(snapshot);
    }
    this.#snapshots = snapshots.sort((a, b) => a - b);
    this.#base = this.#snapshots.at(-1) ?? 0;
    this.#epochs = { accepted: this.#number(acceptedFile), current: this.#number(currentFile) };
    this.#replay(
      logs.sort((a, b) => a.zxid - b.zxid).map(({ file }) => file),
      before,
    );
  }

  #nameOf(path: string): ParsedName {
    let name = this.#names.get(path);
    if (name === undefined)
      this.#names.set(path, (name = { log: zxidIn(path, logPrefix), snapshot: zxidIn(path, snapshotPrefix) }));
    return name;
  }

  #replay(files: readonly SimFile[], before: readonly LoggedTxn[]): void {
    const txns: LoggedTxn[] = [];
    for (const file of files) for (const txn of this.#read(file).txns) txns.push(txn);
    // Fast path: the known transactions are unchanged, so only the new ones are appended.
    if (before.every(({ zxid, hash }, at) => at < txns.length && txns[at].zxid === zxid && txns[at].hash === hash)) {
      for (const txn of txns.slice(before.length)) this.#append(txn);
      return;
    }
    const known = new Map(before.map((txn) => [txn.zxid, txn.hash]));
    this.#txns = [];
    this.#byZxid.clear();
    for (const txn of txns) {
      const previous = this.#txns.at(-1);
      this.#txns.push(txn);
      this.#byZxid.set(txn.zxid, txn);
      if (known.get(txn.zxid) !== txn.hash) this.added?.(txn, previous);
    }
    const removed = before.filter(({ zxid, hash }) => this.#byZxid.get(zxid)?.hash !== hash);
    if (removed.length > 0) this.shrunk?.(removed);
  }

  #read(file: SimFile): ParsedLog {
    let parsed = this.#parsed.get(file);
    if (parsed === undefined) this.#parsed.set(file, (parsed = { txns: [], at: headerBytes }));
    parse(file, parsed);
    return parsed;
  }

  /** Reads the durable decimal number in an epoch file; 0 if the file is missing. */
  #number(path: string): number {
    const file = this.#disk.durableNames.get(path);
    if (file === undefined) return 0;
    let value = 0;
    for (let i = 0; i < file.safeSize; i++) {
      const digit = file.durable[i] - 0x30;
      if (digit < 0 || digit > 9) break;
      value = value * 10 + digit;
    }
    return value;
  }
}

/** The zxid suffix of a file name with this prefix. */
export function zxidIn(path: string, prefix: string): number | undefined {
  if (!path.startsWith(prefix)) return undefined;
  const zxid = Number(`0x${path.slice(prefix.length)}`);
  return Number.isNaN(zxid) ? undefined : zxid;
}

export function txnsIn(file: SimFile): LoggedTxn[] {
  const parsed: ParsedLog = { txns: [], at: headerBytes };
  parse(file, parsed);
  return parsed.txns;
}

/** Parses the records appended since the last call. */
function parse(file: SimFile, parsed: ParsedLog): void {
  const { durable: b, safeSize: end } = file;
  for (;;) {
    const { at } = parsed;
    if (at + prefixBytes > end) return;
    const length = int(b, at + 8);
    const payloadEnd = at + prefixBytes + length;
    if (length < 32 || payloadEnd >= end || b[payloadEnd] !== 0x42) return;
    if (int(b, at) !== 0 || int(b, at + 4) >>> 0 !== adler32(b, at + prefixBytes, payloadEnd)) return;
    parsed.txns.push(loggedTxn(b, at + prefixBytes, payloadEnd));
    parsed.at = payloadEnd + 1;
  }
}

export function loggedTxn(bytes: Uint8Array, start: number, end: number): LoggedTxn {
  const zxid = int(bytes, start + 12) * twoTo32 + (int(bytes, start + 16) >>> 0);
  return { zxid, hash: hashBytes(bytes, start, end) };
}

/** Yields the [start, end) offsets of each payload in a buffer of complete log records. */
export function* payloadsIn(bytes: Uint8Array): Iterable<readonly [start: number, end: number]> {
  for (let at = 0; at + prefixBytes < bytes.length;) {
    const start = at + prefixBytes;
    const end = start + int(bytes, at + 8);
    yield [start, end];
    at = end + 1;
  }
}

const int = (b: Uint8Array, at: number): number => (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];
