// Tells a user who was removed from one who is missing only because the file is being saved. A client that is cut off
// by mistake fails its next login, and loses its session.

import { statSync } from 'node:fs';
import type { Logger } from '@corral/platform';
import type { WatchedFiles } from './watched-files.ts';
import { readSecurityText } from './watched-files.ts';

/** How long a file must rest after it was written in place. A renamed file is complete as soon as it appears. */
export const restMs = 5000;

type Watched = Pick<WatchedFiles<unknown>, 'files' | 'isCurrent'>;

const nobody: ReadonlySet<string> = new Set();

function stampOf(file: string): { readonly ino: number; readonly mtimeMs: number; readonly size: number } | undefined {
  try {
    return statSync(file);
  } catch {
    return undefined;
  }
}

function isBlank(file: string): boolean {
  try {
    return readSecurityText(file).trim() === '';
  } catch {
    return true;
  }
}

export class RemovedUsers {
  readonly #watched: Watched;
  readonly #users: () => ReadonlyMap<string, unknown> | undefined;
  /** All who may have logged in, and have not been reported as removed. */
  readonly #known = new Set<string>();
  /** The files that have had content. */
  readonly #filled = new Set<string>();
  #stamps: ReturnType<typeof stampOf>[];
  #seen: ReadonlyMap<string, unknown> | undefined;
  #isDecided = true;
  #restsUntil = -Infinity;

  constructor(watched: Watched, users: () => ReadonlyMap<string, unknown> | undefined) {
    this.#watched = watched;
    this.#users = users;
    this.#stamps = watched.files.map(stampOf);
    this.#noteUsers();
  }

  /** Call it after each poll of the files. Returns each removed user once. */
  poll(logger: Logger, now: number): ReadonlySet<string> {
    if (this.#wasWrittenInPlace()) this.#restsUntil = now + restMs;
    if (this.#users() !== this.#seen) this.#noteUsers();
    if (this.#isDecided || now < this.#restsUntil) return nobody;
    const emptied = [...this.#filled].find(isBlank);
    if (!this.#watched.isCurrent) return nobody;
    this.#isDecided = true;
    const removed = new Set([...this.#known].filter((name) => this.#seen?.has(name) !== true));
    if (emptied !== undefined && removed.size > 0) {
      logger.warn({}, `${emptied} is empty, so its users stay connected; to remove them all, leave a comment in it`);
      return nobody;
    }
    for (const name of removed) this.#known.delete(name);
    return removed;
  }

  #noteUsers(): void {
    this.#seen = this.#users();
    this.#isDecided = false;
    for (const name of this.#seen?.keys() ?? []) this.#known.add(name);
    for (const file of this.#watched.files) if (!isBlank(file)) this.#filled.add(file);
  }

  #wasWrittenInPlace(): boolean {
    const before = this.#stamps;
    this.#stamps = this.#watched.files.map(stampOf);
    return this.#stamps.some((stamp, at) => {
      const old = before[at];
      if (stamp === undefined || old === undefined) return stamp !== old;
      return stamp.ino === old.ino && (stamp.mtimeMs !== old.mtimeMs || stamp.size !== old.size);
    });
  }
}
