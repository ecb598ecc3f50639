// Lists the data files of a running server with the purge plan, and verifies single files.

import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { ProblemError } from '@corral/api';
import type { RouteOutput } from '@corral/api';
import {
  decidePurge,
  logFilesIn,
  logHeaderBytes,
  markBytes,
  planDisk,
  snapshotBytesOf,
  snapshotsIn,
} from '@corral/core';
import { lastLoggedOf } from '@corral/member';
import { ProtocolError, counted, formatZxid } from '@corral/protocol';
import {
  LogFileReader,
  checkSnapshot,
  dataDirs,
  diskPolicy,
  isDamage,
  measureDisk,
  reachOf,
  readdir,
  stat,
  takenOverFiles,
  unlessMissing,
} from '@corral/storage';
import type { Call } from '../context/call.ts';
import { Ranking } from './ranking.ts';
import type { Paging } from './ranking.ts';

type Listing = RouteOutput<'GET /storage'>;

class DamagedLog extends Error {
  constructor(file: string, offset: number) {
    super(`${file} cannot be read at offset ${offset}: stop the server and run corral doctor --data-dir`);
  }
}

async function filesOf({ facts }: Call) {
  const dirs = dataDirs(facts.config);
  return { ...dirs, snapshots: snapshotsIn(await readdir(dirs.snapDir)), logs: logFilesIn(await readdir(dirs.logDir)) };
}

export async function listFiles(paging: Paging, call: Call): Promise<Omit<Listing, 'backupRefusal'>> {
  const { config } = call.facts;
  const ranking = new Ranking<Listing['files'][number]>(paging);
  const { snapDir, logDir, snapshots, logs } = await filesOf(call);
  const usage = await measureDisk({ snapDir, logDir });
  const policy = diskPolicy(call.facts.settings, usage, call.facts.disk?.backups.zxids);
  const treeBytes = snapshotBytesOf(call.host.engine.inspect().state);
  const { keep, keepFrom, logsFrom, bytes, bytesMax } = planDisk(usage, policy, treeBytes, Date.now());
  const { retainMs } = policy;
  const reach = reachOf(usage);
  const history =
    reach === undefined ? null : { bytes, bytesMax, retainMs, since: reach.since, zxid: formatZxid(reach.zxid) };
  // Assume that all snapshots are valid. A real purge verifies them, which is too slow for a listing.
  const plan = decidePurge({
    snapshots: snapshots.map((file) => ({ ...file, valid: true })),
    logs,
    keep,
    keepFrom,
    logsFrom,
  });
  const obsolete = new Set([...plan.snapshots, ...plan.logs]);
  for (const { name } of await takenOverFiles({ snapDir, logDir })) obsolete.delete(name);
  const sums = { snapshot: { files: 0, bytes: 0 }, log: { files: 0, bytes: 0 }, purge: { files: 0, bytes: 0 } };
  for (const [kind, dir, files] of [['snapshot', snapDir, snapshots] as const, ['log', logDir, logs] as const]) {
    for (const { name, zxid } of files) {
      const found = await stat(join(dir, name)).catch(unlessMissing);
      if (found === undefined) continue;
      const file = { name, kind, zxid: formatZxid(zxid), bytes: found.size, modified: Math.round(found.mtimeMs) };
      ranking.offer(zxid, name, { ...file, purgeable: obsolete.has(name) });
      for (const sum of obsolete.has(name) ? [sums[kind], sums.purge] : [sums[kind]]) {
        sum.files++;
        sum.bytes += found.size;
      }
    }
  }
  const { items: files, ...extent } = ranking.page();
  const purge = { ...sums.purge, keep, intervalHours: config.purgeIntervalHours };
  const slowFsyncs = call.facts.slowFsyncs();
  return { snapDir, logDir, snapshots: sums.snapshot, logs: sums.log, purge, history, slowFsyncs, files, ...extent };
}

/** Verifies a snapshot or log file. `name` must be in the data directory listing, so no other file can be opened. */
export async function verifyFile(name: string, call: Call): Promise<RouteOutput<'GET /storage/verify'>> {
  const { snapDir, logDir, snapshots, logs } = await filesOf(call);
  const isSnapshot = snapshots.some((file) => file.name === name);
  const isLog = logs.some((file) => file.name === name);
  try {
    const checking = isSnapshot
      ? checkSnapshot(join(snapDir, name)).then(
          ({ nodes, sessions }) => `${counted(nodes, 'node')}, ${counted(sessions, 'session')}`,
        )
      : isLog && checkLog(logDir, name, name === logs.at(-1)?.name, call);
    const content = checking && (await checking.catch(unlessMissing));
    if (!content) throw new ProblemError('NotFound', 'there is no such snapshot or log file; GET /storage lists them');
    return { name, sound: true, detail: `${content}, checksums valid` };
  } catch (error) {
    if (error instanceof DamagedLog) return { name, sound: false, detail: error.message };
    if (!(error instanceof ProtocolError)) throw error;
    // Omit the original error message, which may reveal a znode path.
    return { name, sound: false, detail: `${name} is damaged: run corral snapshot inspect for details` };
  }
}

async function checkLog(dir: string, name: string, isNewest: boolean, call: Call): Promise<string> {
  const upTo = lastLoggedOf(call.host);
  const file = { path: join(dir, name), zxid: Number(`0x${name.slice(4)}`), isFinished: !isNewest };
  // Building a new index verifies every record.
  const blocks = await new LogFileReader('ignore').index(file, upTo, () => !call.signal.aborted);
  call.signal.throwIfAborted();
  const damage = blocks.find(isDamage);
  if (damage !== undefined) throw new DamagedLog(name, damage.offset);
  const count = blocks.reduce((sum, block) => sum + block.last - block.first + 1, 0);
  const { end = logHeaderBytes, last = 0 } = blocks.at(-1) ?? {};
  // Data after the last applied transaction may still be being written.
  const isGrowing = last === upTo || (isNewest && file.zxid > upTo);
  if (!isGrowing && !(await isBlank(join(dir, name), end + markBytes))) throw new DamagedLog(name, end);
  return counted(count, 'transaction');
}

/** True if the file holds only zeros (preallocated space) from offset `from` on. */
async function isBlank(file: string, from: number): Promise<boolean> {
  const [zeros, bytes] = [Buffer.alloc(1 << 20), Buffer.allocUnsafe(1 << 20)];
  const handle = await open(file);
  try {
    for (let offset = from; ; offset += bytes.length) {
      const { bytesRead } = await handle.read(bytes, 0, bytes.length, offset);
      if (bytesRead === 0) return true;
      if (bytes.compare(zeros, 0, bytesRead, 0, bytesRead) !== 0) return false;
    }
  } finally {
    await handle.close();
  }
}
