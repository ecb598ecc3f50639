// A disk in memory: whatever is written is durable at once.

import type { PlainDisk } from './plain-disk.ts';

export class MemoryDisk implements PlainDisk {
  /** Files by their paths. Arrays that were put in here are never written to. */
  readonly content = new Map<string, Uint8Array>();
  /** Backing arrays with spare capacity, so that an append need not copy the file. */
  readonly #rooms = new Map<string, Uint8Array>();

  list(dir: string): string[] {
    const paths = [...this.content.keys()].filter((path) => path.slice(0, path.lastIndexOf('/')) === dir);
    return paths.map((path) => path.slice(dir.length + 1));
  }
  size(path: string): number {
    return this.get(path).length;
  }
  read(path: string, offset: number, length: number): Uint8Array {
    return this.get(path).slice(offset, offset + length);
  }
  create(path: string, mode: 'exclusive' | 'replace' = 'replace'): void {
    if (mode === 'exclusive' && this.content.has(path)) throw diskError('EEXIST', path);
    this.content.set(path, new Uint8Array(0));
  }
  write(path: string, offset: number, bytes: Uint8Array): void {
    const before = this.get(path);
    const size = Math.max(before.length, offset + bytes.length);
    let room = this.#rooms.get(path);
    if (room?.buffer !== before.buffer || room.length < size) {
      room = new Uint8Array(2 * size);
      room.set(before);
      this.#rooms.set(path, room);
    }
    room.set(bytes, offset);
    this.content.set(path, room.subarray(0, size));
  }
  truncate(path: string, size: number): void {
    const bytes = new Uint8Array(size);
    bytes.set(this.get(path).subarray(0, size));
    this.content.set(path, bytes);
  }
  sync(path: string): void {
    this.get(path);
  }
  rename(from: string, to: string): void {
    this.content.set(to, this.get(from));
    this.content.delete(from);
  }
  remove(path: string): void {
    this.get(path);
    this.content.delete(path);
    this.#rooms.delete(path);
  }
  syncDir(_dir: string): void {
    // A disk in memory has no cache to flush.
  }

  protected get(path: string): Uint8Array {
    const bytes = this.content.get(path);
    if (bytes === undefined) throw diskError('ENOENT', path);
    return bytes;
  }
}

export const diskError = (code: string, path: string): Error => Object.assign(new Error(`${code}: ${path}`), { code });
