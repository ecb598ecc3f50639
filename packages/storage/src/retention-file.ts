// The file `retention`: what a purge must spare. The next start reads the backups' positions from it, and `corral purge`
// the `history.*` settings too. A server with the default settings and no backup has no such file.

import { readFileSync } from 'node:fs';
import { retainHoursDefault } from '@corral/config';
import { run, writeAtomically } from '@corral/core';
import type { DiskUsage } from '@corral/core';
import { encodeText } from '@corral/protocol';
import type { BackupPosition } from './backup-positions.ts';
import { NodeFiles, errorCode } from './node-files.ts';
import { NodeStorage } from './node-storage.ts';
import type { HistoryLimits } from './retention.ts';
import { promised } from './task.ts';

export interface Retention extends HistoryLimits {
  readonly backups: readonly BackupPosition[];
}

export const retentionFile = (snapDir: string): string => `${snapDir}/retention`;

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;
const isPosition = ({ backup, zxid, idleHours }: BackupPosition): boolean =>
  typeof backup === 'string' && isCount(zxid) && isCount(idleHours);

const textOf = ({ retainHours, maxSizeMb, backups }: Retention): string =>
  `${JSON.stringify({ format: 1, retainHours, maxSizeMb, backups })}\n`;

/** Undefined if the file is damaged, cannot be read, or has another format. */
export function readRetention(snapDir: string): Retention | undefined {
  try {
    const found = JSON.parse(readFileSync(retentionFile(snapDir), 'utf8')) as Retention & { format: unknown };
    const { format, retainHours, maxSizeMb = 0, backups } = found;
    return format === 1 && isCount(retainHours) && isCount(maxSizeMb) && backups.every(isPosition) ? found : undefined;
  } catch (error) {
    return errorCode(error) === 'ENOENT' ? { retainHours: retainHoursDefault, backups: [] } : undefined;
  }
}

/** Without a readable file, a backup may be anywhere, so one is assumed at the oldest log. */
export const storedPositions = (snapDir: string, { logs }: DiskUsage): readonly BackupPosition[] =>
  readRetention(snapDir)?.backups ?? logs.slice(0, 1).map(({ zxid }) => ({ backup: 'unknown', zxid, idleHours: 0 }));

export class RetentionWriter {
  readonly #path: string;
  readonly #current: () => Retention;
  readonly #failed: (error: unknown) => void;
  #stored: string | undefined;
  #writing = Promise.resolve();

  constructor(snapDir: string, current: () => Retention, failed: (error: unknown) => void) {
    const stored = readRetention(snapDir);
    this.#path = retentionFile(snapDir);
    this.#current = current;
    this.#failed = failed;
    this.#stored = stored && textOf(stored);
  }

  /** Blocks, so it is for the start. */
  storeNow(): void {
    const text = textOf(this.#current());
    try {
      if (text !== this.#stored) new NodeFiles().writeDurably(this.#path, encodeText(text));
      this.#stored = text;
    } catch (error) {
      this.#failed(error);
    }
  }

  /** Writes the file if it is out of date. Never rejects. */
  store(): Promise<void> {
    return (this.#writing = this.#writing.then(() => this.#write()).catch(this.#failed));
  }

  async #write(): Promise<void> {
    const text = textOf(this.#current());
    if (text === this.#stored) return;
    await promised((done) => run(writeAtomically(new NodeStorage(), this.#path, [encodeText(text)]), done));
    this.#stored = text;
  }
}
