// The reply cache of a client thread. The key is the request's wire bytes after the xid.

import { hashPath } from '../tree/path-index.ts';
import type { Versions } from './versions.ts';

/** Size limit of a cached request or reply. The main thread serves longer ones, as it tracks memory per client. */
export const cachedBytesMax = 65_536;
/** Total size limit. A full cache is cleared. */
export const cacheBytesMax = 32 << 20;
/** Estimated object overhead per entry. */
const entryBytes = 400;
const missesKept = 1 << 16;

interface CachedReply {
  readonly request: Uint8Array;
  readonly body: Uint8Array;
  readonly slot: number;
  readonly version: number;
}

const sizeOf = ({ request, body }: CachedReply): number => entryBytes + request.length + body.length;

export class ReplyCache {
  readonly #versions: Versions;
  readonly #seed: number;
  /** Cached replies by request hash. Two requests with the same hash displace each other. */
  readonly #entries = new Map<number, CachedReply>();
  /** Hashes of the requests that recently missed the cache. */
  readonly #missed = new Int32Array(missesKept);
  bytes = 0;

  constructor(versions: Versions, seed: number) {
    this.#versions = versions;
    this.#seed = seed;
  }

  /** Hashes a request to 30 bits, so that V8 does not box the hash as a Map key. */
  #hash(bytes: Uint8Array, start: number, end: number): number {
    return hashPath(this.#seed, bytes, start, end) >> 2;
  }

  /** The body of the reply to bytes[start, end), if its node has not changed since. */
  find(bytes: Uint8Array, start: number, end: number): Uint8Array | undefined {
    const entry = this.#entries.get(this.#hash(bytes, start, end));
    if (entry?.request.length !== end - start) return undefined;
    const { request } = entry;
    for (let i = 0; i < request.length; i++) if (request[i] !== bytes[start + i]) return undefined;
    return this.#versions.of(entry.slot) === entry.version ? entry.body : undefined;
  }

  /** Records a miss; true for a repeated one. Caching only those keeps a tree scan from filling the cache. */
  missedTwice(bytes: Uint8Array, start: number, end: number): boolean {
    const hash = this.#hash(bytes, start, end);
    const at = hash & (missesKept - 1);
    const isSecond = this.#missed[at] === hash;
    this.#missed[at] = isSecond ? 0 : hash;
    return isSecond;
  }

  /** Stores copies of `request` and `body`. */
  add(request: Uint8Array, slot: number, version: number, body: Uint8Array): void {
    const both = new Uint8Array(request.length + body.length);
    both.set(request);
    both.set(body, request.length);
    const entry = { request: both.subarray(0, request.length), body: both.subarray(request.length), slot, version };
    if (this.bytes + sizeOf(entry) > cacheBytesMax) this.clear();
    const hash = this.#hash(request, 0, request.length);
    const before = this.#entries.get(hash);
    this.bytes += sizeOf(entry) - (before === undefined ? 0 : sizeOf(before));
    this.#entries.set(hash, entry);
  }

  clear(): void {
    this.#entries.clear();
    this.bytes = 0;
  }
}
