// The objects of a backup. A chain is a snapshot and the transactions after it, in one directory:
//
//   chain-TIME-HISTORY-RANDOM/snapshot.N.HASH.gz         the snapshot, in parts
//   chain-TIME-HISTORY-RANDOM/manifest.HASH.json         written after the parts: without it there is no chain
//   chain-TIME-HISTORY-RANDOM/log.FROM.TO.TIME.HASH.gz   a segment: a log file with the transactions between two positions
//   chain-TIME-HISTORY-RANDOM/clients.BLOCK.HASH.gz      labels of the clients of those transactions; a restore needs none
//
// Each name holds the hash of the content, and a position the hash of its transaction. So writers cannot overwrite each other,
// and segments of two histories never fit together.

import { createHash, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { LogScanner } from '@corral/core/storage';
import type { LogRecord } from '@corral/core';
import { ProtocolError, isSafeZxid, zxidHex } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { Damaged, chainPrefix, objectBytesMax } from './store.ts';
import type { Store } from './store.ts';

/** A position in the transaction history. */
export interface Position {
  readonly zxid: Zxid;
  /** Hash of the transaction at `zxid`, or the constant `unmarked` if no log had a snapshot's last transaction. */
  readonly mark: string;
}

export interface Segment {
  readonly key: string;
  readonly from: Position;
  readonly to: Position;
  /** Time of the last transaction, in Unix milliseconds. */
  readonly time: number;
}

export const ttlModes = ['off', 'on', '3.5.3'] as const;

export interface Manifest {
  /** Id of the backed-up ensemble's transaction history, as its servers report it. */
  readonly source: string;
  /** The zxid and hash of the last transaction in the snapshot. */
  readonly from: Position;
  /** The server's clock just after the snapshot, or the time of its last transaction if that is later; in ms since 1970. */
  readonly time: number;
  /** The server's TTL mode, which determines how ephemeralOwner is decoded. */
  readonly ttlNodes: (typeof ttlModes)[number];
  /** Names of the parts of the snapshot. */
  readonly parts: readonly string[];
}

export const unmarked = '0'.repeat(16);
const format = 1;

export const hashOf = (content: Uint8Array | string, digits = 32): string =>
  createHash('sha256').update(content).digest('hex').slice(0, digits);

export const positionOf = ({ zxid, bytes, start, payloadEnd }: LogRecord): Position => ({
  zxid,
  mark: hashOf(bytes.subarray(start, payloadEnd), 16),
});

/** Names sort like their zxids. */
export const zxidText = (zxid: number): string => zxidHex(zxid).padStart(16, '0');
export const positionText = ({ zxid, mark }: Position): string => `${zxidText(zxid)}-${mark}`;

function parsePosition(text: unknown): Position | undefined {
  if (typeof text !== 'string' || !/^[0-9a-f]{16}-[0-9a-f]{16}$/.test(text)) return undefined;
  const zxid = Number.parseInt(text.slice(0, 16), 16);
  return isSafeZxid(zxid) ? { zxid, mark: text.slice(17) } : undefined;
}

/** True for a timestamp that fits in an object name and a Date. */
export const isTime = (ms: unknown): ms is number => typeof ms === 'number' && /^\d{1,13}$/.test(String(ms));

export const newChainId = (history: string, time: number): string =>
  `${chainPrefix}${new Date(time).toISOString().replaceAll(/[-:]|\.\d+/g, '')}-${history}-${randomBytes(4).toString('hex')}`;

/** Parses the history and start time (in whole seconds) from a directory name. Undefined for unrelated directories. */
export function parseChainId(id: string): { readonly history: string; readonly time: number } | undefined {
  const found = /^chain-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)-([0-9a-f]{8})-[0-9a-f]{8}$/.exec(id);
  if (found === null) return undefined;
  const [, year, month, dayAndHour, minute, second, history] = found;
  return { history, time: Date.parse(`${year}-${month}-${dayAndHour}:${minute}:${second}`) };
}

export const isPart = (name: unknown): boolean =>
  typeof name === 'string' && /^snapshot\.\d{6}\.[0-9a-f]{32}\.gz$/.test(name);
export const isLabels = (name: string): boolean => /^clients\.[0-9a-f]{1,14}\.[0-9a-f]{32}\.gz$/.test(name);
export const isManifest = (name: string): boolean => /^manifest\.[0-9a-f]{32}\.json$/.test(name);

export function parseSegment(key: string): Segment | undefined {
  const [, first, last, time] = /\/log\.([^.]+)\.([^.]+)\.(\d{1,13})\.[0-9a-f]{32}\.gz$/.exec(key) ?? [];
  const [from, to] = [parsePosition(first), parsePosition(last)];
  return from && to && from.zxid < to.zxid ? { key, from, to, time: Number(time) } : undefined;
}

/** Compresses `content` and writes it to the backup store. Returns the object's key, which begins with `stem`. */
export async function putPacked(store: Store, stem: string, content: Uint8Array): Promise<string> {
  const packed = await promisify(gzip)(content, { level: 1 });
  const key = `${stem}.${hashOf(packed)}.gz`;
  await store.put(key, packed);
  return key;
}

export async function putManifest(store: Store, id: string, manifest: Manifest): Promise<string> {
  const bytes = Buffer.from(`${JSON.stringify({ format, ...manifest, from: positionText(manifest.from) }, null, 2)}\n`);
  const key = `${id}/manifest.${hashOf(bytes)}.json`;
  await store.put(key, bytes);
  return key;
}

/** Reads an object, verifies its hash and decompresses it. Throws Damaged. */
export async function getChecked(store: Store, key: string): Promise<Uint8Array> {
  return unpack(key, await store.get(key));
}

/** Like `getChecked`, for the result of `Store.get`. */
export async function unpack(key: string, bytes: Uint8Array | undefined): Promise<Uint8Array> {
  if (bytes === undefined) throw new Damaged(`the backup file ${key} is missing`);
  if (hashOf(bytes) !== key.split('.').at(-2))
    throw new Damaged(`the backup file ${key} is corrupt: its content does not have the hash in its name`);
  if (!key.endsWith('.gz')) return bytes;
  return promisify(gunzip)(bytes, { maxOutputLength: objectBytesMax }).catch(() => {
    throw new Damaged(`the backup file ${key} cannot be decompressed, or exceeds ${objectBytesMax} bytes`);
  });
}

/** Reads and validates a manifest. Throws Damaged if it is missing, corrupt or of an unknown format. */
export async function getManifest(store: Store, key: string): Promise<Manifest> {
  const text = Buffer.from(await getChecked(store, key)).toString();
  const { source, time, parts, ...rest } = fieldsOf(text);
  if (rest['format'] !== format)
    throw new Damaged(`the backup manifest ${key} has an unknown format; a later release may have written it`);
  const from = parsePosition(rest['from']);
  const ttlNodes = ttlModes.find((mode) => mode === rest['ttlNodes']);
  if (typeof source === 'string' && from && isTime(time) && ttlNodes && Array.isArray(parts) && parts.every(isPart))
    return { source, from, time, ttlNodes, parts: parts as string[] };
  throw new Damaged(`${key} is not a manifest of a Corral backup`);
}

function fieldsOf(json: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(json) as object) };
  } catch {
    return {};
  }
}

/** Parses a log file. Throws ProtocolError if it is truncated or corrupt. */
export function recordsIn(log: Uint8Array): LogRecord[] {
  const scanner = new LogScanner({ size: log.length, read: (at, length) => log.subarray(at, at + length) });
  const records: LogRecord[] = [];
  for (let record = scanner.next(); record !== undefined; record = scanner.next()) records.push(record);
  if (scanner.ending.kind !== 'clean')
    throw new ProtocolError(`the transaction log is damaged at offset ${scanner.ending.offset}`);
  return records;
}
