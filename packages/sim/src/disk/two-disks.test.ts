// A server with a separate log directory. The simulated ensembles have only one directory.

import { Disk, PlainFiles, PlainStorage, appendRecord, recover } from '@corral/core';
import type { Task } from '@corral/core';
import { JuteWriter } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, test, vi } from 'vitest';
import { Random } from '../base/random.ts';
import { SimDisk } from './disk.ts';

const dirs = { snapDir: '/data', logDir: '/logs' };
const ignore = (): void => undefined;
const target = { session: ignore, acl: ignore, node: ignore, snapshotDone: ignore, txn: ignore };

class Server {
  readonly medium: SimDisk;
  readonly storage: PlainStorage;
  readonly disk: Disk;
  readonly #random: Random;
  readonly #changes: (() => void)[] = [];
  acknowledged = 0;

  constructor(random: Random) {
    this.#random = random;
    this.medium = new SimDisk(random);
    this.storage = new PlainStorage(new PlainFiles(this.medium), (change) => this.#changes.push(change));
    this.disk = new Disk(this.storage, dirs);
    this.disk.rememberFiles();
  }

  /** Writes each transaction up to `last` to a log of its own. */
  writeLogs(last: number): void {
    const [zxid, w] = [(this.acknowledged + 1) as Zxid, new JuteWriter()];
    appendRecord(w, { clientId: 1n as SessionId, cxid: 1, zxid, time: 1 }, { kind: 'createSession', timeoutMs: 1 });
    this.disk.roll();
    this.disk.append(zxid, zxid, w.view(), (error) => {
      expect(error).toBeUndefined();
      if (++this.acknowledged < last) this.writeLogs(last);
    });
  }

  /** Runs pending file operations in random order. */
  advance(steps = Infinity): void {
    for (let left = steps; left > 0 && this.#changes.length > 0; left--)
      this.#changes.splice(this.#random.below(this.#changes.length), 1)[0]();
  }

  recover(): number {
    return recover(this.storage.files, { ...dirs, trustEmptySnapshot: true }, () => target).lastZxid;
  }
}

test('appends continue while the snapshot disk hangs, and a lost log is detected', () => {
  const server = new Server(new Random(1));
  const { storage, disk, medium } = server;
  for (const name of ['names', 'create', 'remove', 'syncDir'] as const) {
    const real: (path: string) => Task<unknown> = storage[name].bind(storage);
    Object.assign(storage, { [name]: (path: string) => (path.startsWith(dirs.snapDir) ? ignore : real(path)) });
  }
  const list = vi.spyOn(medium, 'list');
  disk.restoreDeleted(ignore);
  disk.purge(1, ignore);
  server.writeLogs(3);
  server.advance();
  expect(server.acknowledged).toBe(3);
  expect(list).not.toHaveBeenCalledWith(dirs.snapDir);
  medium.remove('/logs/log.3');
  expect(() => server.recover()).toThrow('is gone');
});

test('after a power loss at any step the server starts, unless its newest acknowledged log is gone', () => {
  for (let seed = 1; seed <= 500; seed++) {
    const server = new Server(new Random(seed));
    server.writeLogs(4);
    server.advance(seed % 100);
    server.medium.power();
    const last = server.recover();
    expect(last).toBeGreaterThanOrEqual(server.acknowledged);
    if (server.acknowledged === 0) continue;
    for (let zxid = server.acknowledged; zxid <= last; zxid++) server.medium.remove(`/logs/log.${zxid}`);
    expect(() => server.recover(), `seed ${seed}`).toThrow('is gone');
  }
});

test('once the snapshot disk has caught up, the loss of the whole log directory is detected', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const server = new Server(new Random(seed));
    server.writeLogs(3);
    server.advance();
    for (const zxid of [1, 2, 3]) server.medium.remove(`/logs/log.${zxid}`);
    expect(server.medium.list(dirs.logDir)).toEqual([]);
    expect(() => server.recover()).toThrow('/logs/log.3');
  }
});
