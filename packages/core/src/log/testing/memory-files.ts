// Files in memory for tests: they count what was synced and can fail on demand.

import { MemoryDisk, diskError } from '../../hosting/memory-disk.ts';
import { PlainFiles } from '../../hosting/plain-disk.ts';

class FailingDisk extends MemoryDisk {
  readonly broken = new Set<string>();

  protected override get(path: string): Uint8Array {
    if (this.broken.has(path)) throw diskError('EIO', path);
    return super.get(path);
  }
}

export class MemoryFiles extends PlainFiles {
  readonly content: Map<string, Uint8Array>;
  /** Files and directories that were synced explicitly. */
  readonly synced = new Set<string>();
  /** Paths whose reading fails with EIO. */
  readonly broken: Set<string>;

  constructor(disk = new FailingDisk()) {
    super(disk);
    this.content = disk.content;
    this.broken = disk.broken;
  }

  override sync(path: string): void {
    super.sync(path);
    this.synced.add(path);
  }
  override syncDir(dir: string): void {
    super.syncDir(dir);
    this.synced.add(dir);
  }
}
