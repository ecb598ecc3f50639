// Reloads keys, certificates and users when an operator replaces their files while the server runs.

import { readFileSync, statSync } from 'node:fs';
import { ConfigError } from '@corral/config';
import type { Logger } from '@corral/platform';
import { decodeCommented } from '@corral/text';

/** Interval between attempts to load a rejected file. The repeated error reminds the operator. */
const retryMs = 60_000;
const fileBytesMax = 64 << 20;

/** A problem with a setting or a file. The text must not quote a secret. */
export const unusable = (where: string, problem: string): ConfigError => new ConfigError([`${where}: ${problem}`]);

/** A file that is dated ahead, as by a CA whose clock is fast. It is loaded again as soon as it is valid. */
export class NotYetValid extends ConfigError {
  /** In milliseconds since 1970. */
  readonly at: number;

  constructor(what: string, at: number) {
    super([`${what}: not valid before ${new Date(at).toISOString()}; check the clock`]);
    this.at = at;
  }
}

/** Reads a key, certificate or user file. Throws ConfigError if it is unreadable, too large or not a regular file. */
export function readSecurityFile(file: string): Buffer {
  try {
    const stat = statSync(file);
    // Accept only regular files: reading a pipe could block the server forever.
    if (stat.isFile() && stat.size <= fileBytesMax) return readFileSync(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw unusable(file, 'no such file');
    throw unusable(file, code === 'EACCES' ? 'the user of this process may not read it' : `cannot be read (${code})`);
  }
  throw unusable(file, 'expected a regular file of at most 64 MiB');
}

/** Reads a text file with secrets, whose parser must refuse what `isGarbled`. Throws ConfigError if it is unreadable. */
export const readSecurityText = (file: string): string => decodeCommented(readSecurityFile(file));

/** The content with those of the changed files that are valid without the others; undefined if there are none. */
type Salvage<T> = (previous: T) => T | undefined;

/** The last valid content of a set of files. Polls, because file events miss the symlink swap of a Kubernetes secret. */
export class WatchedFiles<T> {
  value: T;
  /** Why the last reload failed. While it is set, `value` still comes from the last valid version of the files. */
  problem: string | undefined;
  readonly files: readonly string[];
  readonly #what: string;
  readonly #load: (previous?: T) => T;
  readonly #salvage: Salvage<T> | undefined;
  #loaded: string;
  #seen: string;
  #retryAt = Infinity;

  /** Loads the files now, and throws if `load` does. `what` names the content in the log, such as "certificates". */
  constructor(what: string, files: readonly (string | undefined)[], load: (previous?: T) => T, salvage?: Salvage<T>) {
    this.#salvage = salvage;
    this.#what = what;
    this.files = files.filter((file) => file !== undefined);
    this.#load = load;
    this.#loaded = this.#seen = this.#versions();
    this.value = load();
  }

  /** Reloads only after a change has been stable for one poll, to avoid half-written files. True if it has. */
  poll(logger: Logger, now: number): boolean {
    const before = this.#seen;
    this.#seen = this.#versions();
    if (this.#seen !== before || (this.#seen === this.#loaded && now < this.#retryAt)) return false;
    this.#loaded = this.#seen;
    try {
      this.value = this.#load(this.value);
      this.problem = undefined;
      this.#retryAt = Infinity;
      logger.info({ files: this.files }, `${this.#what} reloaded`);
      return true;
    } catch (error) {
      this.problem = `the new ${this.#what} cannot be used, so the old ones stay: ${(error as Error).message}`;
      this.#retryAt = now + Math.min(retryMs, error instanceof NotYetValid ? error.at - Date.now() : Infinity);
      logger.error({}, this.problem);
    }
    const part = this.#salvage?.(this.value);
    if (part === undefined) return false;
    this.value = part;
    logger.info({ files: this.files }, `${this.#what} reloaded from the other files`);
    return true;
  }

  /** False from a change of the files until `value` has it. */
  get isCurrent(): boolean {
    return this.problem === undefined && this.#versions() === this.#loaded;
  }

  #versions(): string {
    return this.files.map(versionOf).join();
  }
}

function versionOf(file: string): string {
  try {
    const { ino, size, ctimeMs } = statSync(file);
    return `${ino} ${size} ${ctimeMs}`;
  } catch {
    return 'missing'; // the attempt to load the file reports why it is inaccessible
  }
}
