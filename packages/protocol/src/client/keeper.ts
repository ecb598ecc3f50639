// ClickHouse Keeper's extensions of the client protocol: their records, and the nodes that advertise them.

import { intAt } from '../jute/bytes.ts';
import { bool, bytes, int, record, text, vector } from '../jute/record.ts';
import type { Codec } from '../jute/record.ts';
import { statRecord } from './records.ts';

export const paths = {
  root: '/keeper',
  apiVersion: '/keeper/api_version',
  featureFlags: '/keeper/feature_flags',
  maxRequestSize: '/keeper/max_request_size',
} as const;

/** Bit positions in the data of /keeper/feature_flags, counted from the highest bit of the first byte. */
const featureBits = {
  filteredList: 0,
  multiRead: 1,
  checkNotExists: 2,
  createIfNotExists: 3,
  removeRecursive: 4,
  multiWatches: 5,
  checkStat: 6,
  tryRemove: 9,
  listWithData: 10,
  maxRequestSize: 14,
} as const;
export type Feature = keyof typeof featureBits;

export function encodeFeatures(features: readonly Feature[]): Uint8Array {
  const bits = features.reduce((all, feature) => all | (0x8000 >> featureBits[feature]), 0);
  return Uint8Array.of(bits >> 8, bits & 0xff);
}

export function hasFeature(flags: Uint8Array, feature: Feature): boolean {
  const bit = featureBits[feature];
  return ((flags.at(bit >> 3) ?? 0) & (0x80 >> (bit & 7))) !== 0;
}

/** Protocol version of a ConnectRequest with `use_xid_64`. A flag for compression follows the version. */
export const xid64Version = 11;
const plainRequestBytes = 45;

/** ClickHouse does not count its compression flag in the length of the ConnectRequest at bytes[at, end). */
export const uncountedBytes = (bytes: Uint8Array, at: number, end: number): number =>
  end - at >= 8 && intAt(bytes, at) === plainRequestBytes && intAt(bytes, at + 4) === xid64Version ? 1 : 0;

/** Which children a list returns. */
export const listFilters = { all: 0, persistent: 1, ephemeral: 2 } as const;

const byte: Codec<number> = { read: (r) => r.byte(), write: (w, v) => w.byte(v) };

export const listRequest = record({ path: text, watch: bool, filter: byte });
export const listWithDataRequest = record({ path: text, watch: bool, filter: byte, withStat: bool, withData: bool });
/** `stats` and `data` are parallel to `children`, or empty if they were not requested. */
export const listWithDataResponse = record({
  children: vector(text),
  stat: statRecord,
  stats: vector(statRecord),
  data: vector(bytes),
});
/** `limit` is unsigned: the most nodes to delete, including `path` itself. */
export const removeRecursiveRequest = record({ path: text, limit: int });
/** -1 in a field of `stat` matches any value. */
export const checkStatRequest = record({ path: text, version: int, stat: statRecord });
