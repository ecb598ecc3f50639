// Checks that the files of a configuration are those of the ZooKeeper that runs. Its file may have been edited since it
// started, and a relative path depends on the working directory.

import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Config, LoadedConfig } from '@corral/config';
import type { RehearsedData } from '@corral/server/command';
import { attempt, openFilesOf } from '../../installation/java-process.ts';
import { ask } from './old-server.ts';
import type { OldServer } from './old-server.ts';

/** A server logs a transaction before it applies it, or soon after if a quorum was faster. */
const catchUpMs = 5000;
const pollMs = 250;

const hex = (zxid: bigint): string => `0x${zxid.toString(16)}`;

const advice =
  'Set dataDir and dataLogDir to the absolute paths that it uses; if it is another server, change clientPort';

/** `old.answer` must be older than `data`, which is undefined if the recovery failed. `reread` recovers the files again. */
export async function otherDataProblem(
  loaded: LoadedConfig,
  old: OldServer,
  data: RehearsedData | undefined,
  reread: () => Promise<RehearsedData | undefined>,
): Promise<string | undefined> {
  const { config } = loaded;
  const { pid, answer } = old;
  const server = pid === undefined ? 'the server on the client port' : `the running ZooKeeper (process ${pid})`;
  const where = [...new Set([config.dataDir, config.dataLogDir])].join(' and ');
  const other = (difference: string): string => `Corral would load other data than ${server}: ${difference}. ${advice}`;

  const log = pid === undefined ? undefined : foreignLog(pid, config);
  if (log !== undefined) return other(`it writes to ${log}, which is not in ${join(config.dataLogDir, 'version-2')}`);
  if (answer === undefined || data === undefined) return undefined;
  const zxid = answer.zxid ?? 0n;
  // Since 3.5, ZooKeeper writes a snapshot at its first start.
  const hasFiles = zxid > 0n || !answer.isServing || (answer.zxid !== undefined && (answer.minor ?? 5) >= 5);
  if (data.isEmpty && hasFiles) return other(`there is no data in ${where}`);
  // An observer need not log what it serves.
  if (!answer.isObserver && !(await catchesUp(data, zxid, reread)))
    return other(`it is at zxid ${hex(zxid)}, but the files in ${where} end at ${hex(BigInt(data.lastZxid))}`);
  const behind = await stopsBefore(config, BigInt(data.lastZxid));
  if (behind !== undefined)
    return other(`it is at zxid ${hex(behind)}, but the files in ${where} go on to ${hex(BigInt(data.lastZxid))}`);
  return undefined;
}

/** The newest log that the process has open, unless it is in the configured directory. It has none before its first write. */
function foreignLog(pid: number, { dataLogDir }: Config): string | undefined {
  const logs = openFilesOf({ pid }).flatMap((file) => {
    const zxid = /\/version-2\/log\.([\da-f]+)$/.exec(file)?.[1];
    return zxid === undefined ? [] : [{ file, zxid: BigInt(`0x${zxid}`) }];
  });
  const newest = logs.sort((a, b) => Number(a.zxid - b.zxid)).at(-1)?.file;
  if (newest === undefined) return undefined;
  // Compare the directories themselves: a mount or a link gives one several names.
  const [open, configured] = [`/proc/${pid}/root${dirname(newest)}`, join(dataLogDir, 'version-2')].map((dir) =>
    attempt(() => statSync(dir, { bigint: true })),
  );
  const isSame = open !== undefined && open.dev === configured?.dev && open.ino === configured.ino;
  return isSame ? undefined : newest;
}

/** After an election, a server reports the first zxid of the epoch, which no transaction has. */
const reaches = ({ lastZxid, epoch }: RehearsedData, zxid: bigint): boolean =>
  BigInt(lastZxid) >= zxid || BigInt(epoch) << 32n === zxid;

async function catchesUp(
  first: RehearsedData,
  zxid: bigint,
  reread: () => Promise<RehearsedData | undefined>,
): Promise<boolean> {
  const deadline = performance.now() + catchUpMs;
  for (let data = first; !reaches(data, zxid); data = (await reread()) ?? data) {
    if (performance.now() > deadline) return false;
    await sleep(pollMs);
  }
  return true;
}

/** The zxid of a server that does not get as far as the files. */
async function stopsBefore(config: Config, lastZxid: bigint): Promise<bigint | undefined> {
  const deadline = performance.now() + catchUpMs;
  for (;;) {
    const zxid = (await ask(config))?.zxid;
    if (zxid === undefined || zxid >= lastZxid) return undefined;
    if (performance.now() > deadline) return zxid;
    await sleep(pollMs);
  }
}
