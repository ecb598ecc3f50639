// An in-memory overlay on the real files, for dry runs. Changes reach the disk only when they are applied.

import * as path from 'node:path';
import type { Files } from '@corral/core';
import type { NodeFiles } from './node-files.ts';

/**
 * A file's planned content: new bytes, or the first `end` bytes of a real file (a log may not fit in memory),
 * with `head` written over its start.
 */
type Content = Uint8Array | { readonly path: string; readonly end: number; readonly head?: Uint8Array };

const whole = (file: string): Content => ({ path: file, end: Infinity });

export class PlannedFiles implements Files {
  readonly #real: NodeFiles;
  /** By normalized path: the core joins paths with a slash, also on Windows. */
  readonly #changed = new Map<string, Content | undefined>();
  readonly #steps: (() => void)[] = [];

  constructor(real: NodeFiles) {
    this.#real = real;
  }

  /** Applies the recorded changes to the real files, in order. */
  apply(): void {
    for (const step of this.#steps.splice(0)) step();
  }

  #at(file: string): Content {
    return this.#changed.get(path.normalize(file)) ?? whole(file);
  }

  /** True if the plan has given the file a content of its own. */
  protected isReplaced(file: string): boolean {
    return this.#changed.has(path.normalize(file));
  }

  list(dir: string): string[] {
    const names = new Set(this.#real.list(dir));
    for (const [file, content] of this.#changed) {
      if (path.dirname(file) !== path.normalize(dir)) continue;
      if (content === undefined) names.delete(path.basename(file));
      else names.add(path.basename(file));
    }
    return [...names];
  }

  size(file: string): number {
    const content = this.#at(file);
    return content instanceof Uint8Array ? content.length : Math.min(this.#real.size(content.path), content.end);
  }

  read(file: string, offset: number, length: number): Uint8Array {
    const content = this.#at(file);
    if (content instanceof Uint8Array) return content.slice(offset, offset + length);
    const bytes = this.#real.read(content.path, offset, Math.min(length, content.end - offset));
    if (content.head !== undefined) bytes.set(content.head.subarray(offset, offset + bytes.length));
    return bytes;
  }

  *readSnapshot(file: string): Iterable<Uint8Array> {
    const content = this.#at(file);
    if (content instanceof Uint8Array) yield content;
    else yield* this.#real.readSnapshot(content.path);
  }

  truncate(file: string, size: number): void {
    const content = this.#at(file);
    const end = Math.min(size, this.size(file));
    this.#changed.set(
      path.normalize(file),
      content instanceof Uint8Array ? content.subarray(0, end) : { ...content, end },
    );
    this.#steps.push(() => this.#real.truncate(file, end));
  }

  rename(from: string, to: string): void {
    this.#changed.set(path.normalize(to), this.#at(from)).set(path.normalize(from), undefined);
    this.#steps.push(() => this.#real.rename(from, to));
  }

  copy(from: string, to: string): void {
    this.#changed.set(path.normalize(to), this.#at(from));
    this.#steps.push(() => this.#real.copy(from, to));
  }

  remove(file: string): void {
    this.#changed.set(path.normalize(file), undefined);
    this.#steps.push(() => this.#real.remove(file));
  }

  writeDurably(file: string, bytes: Uint8Array): void {
    this.#changed.set(path.normalize(file), bytes);
    this.#steps.push(() => this.#real.writeDurably(file, bytes));
  }

  makeDir(dir: string): void {
    this.#steps.push(() => this.#real.makeDir(dir));
  }

  rewrite(file: string, offset: number, content: Uint8Array | number): void {
    const before = this.#at(file);
    if (offset === 0 && typeof content !== 'number' && !(before instanceof Uint8Array))
      this.#changed.set(path.normalize(file), { ...before, head: content });
    this.#steps.push(() => this.#real.rewrite(file, offset, content));
  }

  sync(file: string): void {
    this.#steps.push(() => this.#real.sync(file));
  }

  syncDir(dir: string): void {
    this.#steps.push(() => this.#real.syncDir(dir));
  }
}
