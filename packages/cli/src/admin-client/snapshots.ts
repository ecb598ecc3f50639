// Downloads and restores snapshots with the AdminServer commands of ZooKeeper 3.9. A download is validated in full
// before it gets its final name.

import { existsSync } from 'node:fs';
import { lstat, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import type { ReadableStream } from 'node:stream/web';
import { askCommand, hexOf, refusalIn } from '@corral/admin-client';
import { inspectSnapshot } from '@corral/doctor';
import { renameFile } from '@corral/platform';
import { formatHostPort } from '@corral/protocol';
import { NodeFiles } from '@corral/storage';
import { queryTimeoutMs } from '../connection/servers.ts';
import { nameExclusively, ownerOnly, withPartialFile } from '../lib/atomic-file.ts';
import { CodedError, UsageError, hasCode } from '../lib/exit-codes.ts';
import type { Progress } from '../lib/progress.ts';
import { unproven } from './courier.ts';
import { AdminError, asFailure } from './failures.ts';
import type { Result } from './failures.ts';
import { anonymous } from './passwords.ts';
import { open } from './downloads.ts';
import type { Source } from './downloads.ts';

export interface Saved {
  readonly file: string;
  readonly zxid: string;
  readonly nodes: number;
  readonly bytes: number;
}

/** This server cannot send a snapshot now, although another member may. */
export class Unavailable extends AdminError {}

/**
 * `target` is a file, or a directory in which the file is named after the last zxid. An existing file is overwritten
 * only with `replace`, and only by a complete snapshot.
 */
export async function saveSnapshot(
  source: Source,
  target: string,
  { replace, progress }: { replace: boolean; progress: Progress },
): Promise<Saved> {
  const isDir = await isExistingDir(target);
  if (!isDir && target.endsWith('/'))
    throw new UsageError(`cannot save the snapshot: there is no directory ${target}: create it first`);
  const directory = isDir ? target : dirname(target);
  await stat(directory);
  // Check for an existing target file now, to avoid failing after a long download.
  if (!isDir && !replace) await requireAbsent(target);
  const response = await request(source);
  const reported = zxidOf(response);
  return withPartialFile(directory, chunksOf(response, progress), { mode: ownerOnly }, async (partial) => {
    const facts = inspectSnapshot(new NodeFiles(), partial);
    if (!facts.valid) throw new Error(`the snapshot is incomplete: ${facts.problem}`);
    const { nodes, lastZxid } = facts.summary;
    const zxid = lastZxid === undefined ? reported : `0x${lastZxid.toString(16)}`;
    const file = isDir ? join(directory, `snapshot.${reported.replace(/^0x/, '')}`) : target;
    if (replace) await renameFile(partial, file);
    // If the target directory already has a valid snapshot with this zxid, keep it: it holds the same state.
    else if (!isDir || !isWhole(file)) await nameExclusively(partial, file).catch(refuseToReplace(file));
    return { file, zxid, nodes, bytes: (await stat(file)).size };
  });
}

const isWhole = (file: string): boolean => existsSync(file) && inspectSnapshot(new NodeFiles(), file).valid;

const requireAbsent = (file: string): Promise<void> =>
  lstat(file).then(
    () => refuseToReplace(file)(Object.assign(new Error(`the snapshot file ${file} exists`), { code: 'EEXIST' })),
    () => undefined,
  );

const refuseToReplace =
  (file: string) =>
  (error: unknown): never => {
    if (!hasCode(error, 'EEXIST')) throw error;
    throw new UsageError(`${file} exists already: --force replaces it`);
  };

/** Reads the zxid from the `last_zxid` HTTP header, and validates it because it becomes part of a file name. */
function zxidOf(response: Response): string {
  const reported = response.headers.get('last_zxid') ?? '';
  if (/^0x[0-9a-f]{1,16}$/.test(reported)) return reported;
  throw new Error(`not a ZooKeeper AdminServer: the last_zxid header "${reported}" is not a zxid`);
}

const isExistingDir = (target: string): Promise<boolean> =>
  stat(target).then(
    (found) => found.isDirectory(),
    () => false,
  );

async function* chunksOf({ body }: Response, { count }: Progress): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of body as ReadableStream<Uint8Array>) {
    count((bytes += chunk.length));
    yield chunk;
  }
}

const slowAdvice = 'the server is up, and probably still writes the snapshot: raise --timeout';

async function request(source: Source): Promise<Response> {
  const { ports, endpoint } = source;
  // A silent server and one that writes a large snapshot would look the same.
  const { answer: wasUp } = await ports.ask(endpoint, 'ruok', { login: anonymous });
  // A server that does not serve says so in JSON, with status 200.
  const isSnapshot = ({ headers }: Response): boolean =>
    headers.get('content-type')?.startsWith('application/json') !== true || headers.has('last_zxid');
  const opened = await open(source, 'snapshot?streaming=true', ports.timeout, isSnapshot);
  if ('response' in opened) return opened.response;
  const { result, status } = opened;
  if (status !== undefined) throw refusal(result, status);
  const failure = asFailure(result);
  const isLate = result.isSilent === true && wasUp !== null;
  // The snapshot of another member would outlast the timeout too.
  if (isLate && (await askCommand(endpoint, 'ruok', Math.min(ports.timeout, queryTimeoutMs))).answer !== null)
    throw new CodedError('ConnectFailed', `${failure.at}: ${failure.reason}; ${slowAdvice}`);
  throw new Unavailable([failure]);
}

function refusal(result: Result, status?: number): AdminError {
  const mayPass =
    result.answer === null || ['not serving', 'rate limit'].includes(refusalIn(result.answer.error) ?? '');
  const error = new (mayPass ? Unavailable : AdminError)([asFailure(result, status)]);
  if (result.answer !== null) error.message = `${result.at} refuses: ${error.failures[0].reason}`;
  return error;
}

/** Copies each chunk, because the stream reads ahead and the file reader reuses its buffer. */
function* copiedChunks(file: string): Iterable<Uint8Array> {
  for (const chunk of new NodeFiles().readSnapshot(file)) yield Buffer.from(chunk);
}

/** Sends a snapshot to a server, which replaces all of its data, and returns the resulting zxid. */
export async function restoreSnapshot(source: Omit<Source, 'signal'>, file: string): Promise<string> {
  const { ports, endpoint, authorization } = source;
  const ownership = await ports.courier.ownership(endpoint);
  if ('doubt' in ownership)
    throw new CodedError(
      'ConnectFailed',
      `${formatHostPort(endpoint)}: the snapshot was not sent, because ${unproven(ownership.doubt)}`,
    );
  const body = Readable.toWeb(Readable.from(copiedChunks(file))) as ReadableStream<Uint8Array>;
  const upload = {
    method: 'POST',
    headers: { 'content-type': 'application/octet-stream' },
    body,
    duplex: 'half',
  } as const;
  const result = await ports.ask(endpoint, 'restore', { ...upload, login: { header: authorization } });
  const { answer } = result;
  const zxid = hexOf(answer?.last_zxid);
  if (zxid !== null) return zxid;
  const error = answer?.error ?? 'the restore response contains no zxid';
  throw refusal({ ...result, answer: answer && { ...answer, error } });
}
