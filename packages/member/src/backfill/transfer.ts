// Copies missing history from one member into the kept files, newest first and one snapshot interval at a time, for as
// long as the disk budget would retain it.

import { fsync } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import {
  extendKept,
  keptDirs,
  logEndBytes,
  logFileHeader,
  logFileName,
  planDisk,
  snapshotFileName,
} from '@corral/core';
import type { MeasuredFile } from '@corral/core';
import { recordAt } from '@corral/history';
import type { LocalArchive } from '@corral/history';
import { renameFileSync } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import {
  appendFile,
  areRecords,
  checkSnapshot,
  diskPolicy,
  fieldAt,
  longAt,
  measureDisk,
  onSnapshotDisk,
  rm,
  temporaryPrefix,
  viewOf,
} from '@corral/storage';
import type { Span } from '@corral/storage';
import type { Kind, Message, PeerCalls } from './peer-calls.ts';
import { snapshotEndings } from './supply.ts';
import type { Member } from './supply.ts';

const logBytesMax = 32 << 20;
const pauseMsMax = 100;

export interface TransferParts extends Member {
  readonly archive: LocalArchive;
  readonly calls: PeerCalls;
  readonly peer: number;
  /** False once this server has left its role, after which a TRUNC or SNAP may cut the kept files. */
  readonly isCurrent: () => boolean;
}

/** The peer or the role is gone. A later attempt resumes after the last stored file. */
export class Interrupted extends Error {}

export class Transfer {
  /** The size of the files that it has stored. */
  bytes = 0;
  /** Nothing before this zxid fits into the disk budget or the retention period. */
  floor = -1;
  readonly #parts: TransferParts;
  /** The zxid of the oldest snapshot that it has stored. */
  #oldest = Infinity;

  constructor(parts: TransferParts) {
    this.#parts = parts;
  }

  /** `after` is -1 for the time before the oldest snapshot. */
  async fill({ after, upTo }: Span): Promise<void> {
    const { calls, peer, archive } = this.#parts;
    for (let end = upTo; end > Math.max(after, this.floor, 0);) {
      const offer = await calls.call(peer, 'offer', after, end);
      const [from = end, to = end, modified, bytes, ending] = offer?.numbers ?? [];
      if (from >= end || to > end || from < after || (after < 0 && ending === undefined)) return;
      if (ending !== undefined && !archive.snapshots.some(({ zxid }) => zxid === from)) {
        const snapshot = { zxid: from, bytes, modified };
        if ((await this.#room(from, after < 0 ? 'sizeAndAge' : 'size', snapshot)) > 0)
          await this.#copySnapshot(snapshot, snapshotEndings[ending] ?? '');
        else this.floor = end;
      }
      if (this.floor < end && !(await this.#copyLogs(from, to))) this.floor = end;
      end = from;
    }
  }

  /** The bytes to copy before asking again; 0 if a purge would delete the history after `zxid`. */
  async #room(zxid: number, limits: 'size' | 'sizeAndAge', snapshot?: MeasuredFile): Promise<number> {
    const { host, facts } = this.#parts;
    const usage = await measureDisk(host.disk.dirs);
    // A purge has deleted part of this transfer. The space that it freed is no room for even older history.
    if (usage.snapshots.every((one) => one.zxid > this.#oldest)) return 0;
    const sorted = (...files: MeasuredFile[]): MeasuredFile[] => files.sort((a, b) => a.zxid - b.zxid);
    const snapshots = snapshot === undefined ? usage.snapshots : sorted(...usage.snapshots, snapshot);
    const logs = sorted(...usage.logs, { zxid, bytes: 0, modified: 0 });
    const snapVolume = { ...usage.snapVolume, freeBytes: usage.snapVolume.freeBytes - (snapshot?.bytes ?? 0) };
    const policy = { ...diskPolicy(facts.settings, usage), ...(limits === 'size' && { retainMs: Infinity }) };
    const plan = planDisk({ ...usage, snapshots, logs, snapVolume }, policy, Infinity, Date.now());
    const isCounted = plan.bytes < plan.bytesMax && (snapshots.at(-plan.keep)?.zxid ?? -1) <= zxid;
    const isRetained = isCounted || plan.keepFrom <= Math.max(zxid, snapshots[0].zxid);
    return plan.isShort || !isRetained ? 0 : Math.min(plan.stepBytes, logBytesMax);
  }

  async #copySnapshot({ zxid, bytes, modified }: MeasuredFile, ending: string): Promise<void> {
    const file = join(keptDirs(this.#parts.host.disk.dirs).snapDir, snapshotFileName(zxid as Zxid) + ending);
    await this.#store(file, zxid, modified, async (temporary) => {
      for (let offset = 0; offset < bytes;) {
        const page = await this.#call('snapshot', zxid, offset);
        if (page.bytes.length === 0) throw new Interrupted();
        await appendFile(temporary, page.bytes);
        offset += page.bytes.length;
      }
      await checkSnapshot(temporary);
    });
    this.#oldest = zxid;
  }

  /** False if they do not fit. Each file repeats the record before it, so that an epoch change lies within a file. */
  async #copyLogs(from: number, to: number): Promise<boolean> {
    for (let last = from; last < to;) {
      const room = await this.#room(from, 'size');
      if (room === 0) return false;
      let page = await this.#logPage(last, to, 'anchored');
      if (page === undefined) break;
      const first = longAt(viewOf(page.bytes), fieldAt.zxid) as Zxid;
      const own = await recordAt(this.#parts.archive, first);
      if (
        own !== undefined &&
        Buffer.compare(
          own.bytes.subarray(fieldAt.zxid, fieldAt.body),
          page.bytes.subarray(fieldAt.zxid, fieldAt.body),
        ) !== 0
      )
        throw new Error(`server ${this.#parts.peer} has another transaction at ${formatZxid(first)}`);
      const file = join(keptDirs(this.#parts.host.disk.dirs).logDir, logFileName(first));
      await this.#store(file, to, Date.now(), async (temporary) => {
        await appendFile(temporary, logFileHeader());
        for (let bytes = 0; page !== undefined;) {
          await appendFile(temporary, page.bytes);
          [last] = page.numbers;
          bytes += page.bytes.length;
          page = last < to && bytes < room ? await this.#logPage(last, to, 'plain') : undefined;
        }
        await appendFile(temporary, new Uint8Array(logEndBytes));
      });
    }
    return true;
  }

  /** Undefined if the range has no transaction, as at the end of an epoch. */
  async #logPage(after: number, upTo: number, form: 'anchored' | 'plain'): Promise<Required<Message> | undefined> {
    const page = await this.#call('log', after, upTo, Number(form === 'anchored'));
    if (!areRecords(page.bytes))
      throw new Error(`server ${this.#parts.peer} sent a damaged record after ${formatZxid(after)}`);
    return page.numbers[0] > after ? page : undefined;
  }

  /** Pauses for as long as the call took, which leaves the peer and the link to the clients half of the time. */
  async #call(kind: Kind, ...numbers: number[]): Promise<Required<Message>> {
    const began = performance.now();
    this.#checkRole();
    const response = await this.#parts.calls.call(this.#parts.peer, kind, ...numbers);
    if (response === undefined) throw new Interrupted();
    await sleep(Math.min(pauseMsMax, performance.now() - began));
    return response;
  }

  async #store(
    file: string,
    upTo: number,
    modified: number,
    write: (temporary: string) => Promise<void>,
  ): Promise<void> {
    const { disk } = this.#parts.host;
    // The name keeps its ending, which tells the compression.
    const temporary = join(dirname(file), temporaryPrefix + basename(file));
    this.#checkRole();
    extendKept(disk.storage.files, disk.dirs, Math.max(upTo, this.#parts.archive.snapshots.at(-1)?.zxid ?? 0));
    try {
      await write(temporary);
      const bytes = await onSnapshotDisk(() => finish(temporary, new Date(modified)));
      // Synchronous, so that the role cannot end between the check and the rename.
      this.#checkRole();
      renameFileSync(temporary, file);
      this.bytes += bytes;
      disk.meter?.appended(bytes);
    } finally {
      await rm(temporary, { force: true });
    }
  }

  #checkRole(): void {
    if (!this.#parts.isCurrent()) throw new Interrupted();
  }
}

/** Makes a file durable, and returns its size. */
async function finish(file: string, modified: Date): Promise<number> {
  const handle = await open(file, 'r+');
  try {
    await handle.utimes(modified, modified);
    await promisify(fsync)(handle.fd);
    return (await handle.stat()).size;
  } finally {
    await handle.close();
  }
}
