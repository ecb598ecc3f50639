// Local sockets that appear as entries of a directory. On Windows, the entry is an empty file that names a pipe.

import { once } from 'node:events';
import * as fs from 'node:fs';
import { connect } from 'node:net';
import type { Server, Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { hasCode, isWindows } from './system.ts';

export interface SocketDir {
  readonly dir: string;
  /** The address of an entry, valid until `close`. */
  addressOf(name: string): string;
  /** The entry `name` appears only once the server listens, so one that refuses connections is stale. */
  listen(server: Server, name: string, temporary: string): Promise<void>;
  /** Like `listen`, but admits only the user of this process, root, and `group` if the umask lets a group read. */
  listenPrivately(server: Server, name: string, temporary: string, group?: number): Promise<void>;
  close(): void;
}

/** The path of a Unix socket has at most 103 bytes, and an entry's name takes up to 43 of them. */
const dirBytesMax = 60;

export const pipeAddress = (name: string): string => `\\\\.\\pipe\\${name}`;

/** Undefined if no path to the directory is short enough. */
export function openSocketDir(dir: string): SocketDir | undefined {
  if (isWindows()) return pipesIn(dir);
  if (fs.existsSync('/proc/self/fd')) {
    const fd = fs.openSync(dir, 'r');
    return socketsIn(dir, `/proc/self/fd/${fd}`, () => fs.closeSync(fd));
  }
  if (Buffer.byteLength(dir) <= dirBytesMax) return socketsIn(dir, dir, () => undefined);
  try {
    // Not TMPDIR, which is too long on macOS.
    const parent = fs.mkdtempSync('/tmp/corral-');
    const link = join(parent, 'link');
    fs.symlinkSync(resolve(dir), link);
    return socketsIn(dir, link, () => {
      fs.unlinkSync(link);
      fs.rmdirSync(parent);
    });
  } catch {
    return undefined;
  }
}

/**
 * After a plain `statSync` of a socket, the next `realpathSync` of Node 20 resolves no symlink, so that an import loads a
 * second copy of a linked package. A bigint stat uses another buffer.
 */
function socketStat(file: string): { mode: number; gid: number } {
  const { mode, gid } = fs.statSync(file, { bigint: true });
  return { mode: Number(mode), gid: Number(gid) };
}

/** A missing one is no error. `rmSync` would stat it; see `socketStat`. */
export function removeSocket(file: string): void {
  try {
    fs.unlinkSync(file);
  } catch (error) {
    if (!hasCode(error, 'ENOENT')) throw error;
  }
}

const socketsIn = (dir: string, short: string, close: () => void): SocketDir => ({
  dir,
  addressOf: (name) => join(short, name),
  async listen(server, name, temporary) {
    await once(server.listen({ path: join(short, temporary), writableAll: true }), 'listening');
    fs.renameSync(join(dir, temporary), join(dir, name));
  },
  async listenPrivately(server, name, temporary, group) {
    // Until its mode is set, the umask decides who may connect.
    const refuse = (connection: Socket): void => void connection.destroy();
    await once(server.on('connection', refuse).listen(join(short, temporary)), 'listening');
    const file = join(dir, temporary);
    try {
      const { mode, gid } = socketStat(file);
      const isShared = group !== undefined && (mode & 0o040) !== 0;
      if (isShared && gid !== group) fs.chownSync(file, -1, group);
      fs.chmodSync(file, isShared ? 0o660 : 0o600);
      if ((socketStat(file).mode & 0o007) !== 0) throw new Error(`${dir} does not keep the modes of its files`);
      // Connections are accepted in order, so all earlier ones are refused once this one is.
      await once(connect(join(short, temporary)).resume(), 'close');
      server.off('connection', refuse);
      fs.renameSync(file, join(dir, name));
    } catch (error) {
      removeSocket(file);
      throw error;
    }
  },
  close,
});

function pipesIn(dir: string): SocketDir {
  // A copy of the directory has the same entries, but must not reach the same pipes.
  const { ino } = fs.statSync(dir, { bigint: true });
  const addressOf = (name: string): string => pipeAddress(`${name}.${ino}`);
  const listen = async (server: Server, name: string): Promise<void> => {
    await once(server.listen(addressOf(name)), 'listening');
    fs.writeFileSync(join(dir, name), '', { flag: 'wx' });
  };
  // By default, only the creator of a pipe and administrators may write to it.
  return { dir, addressOf, listen, listenPrivately: listen, close: () => undefined };
}

/** True for the error of connecting to an address that no process holds. */
export const isUnbound = (error: unknown): boolean => hasCode(error, 'ECONNREFUSED', 'ENOENT', 'ENOTSOCK');

export function isListening(address: string): Promise<boolean> {
  const connection = connect(address);
  return once(connection, 'connect')
    .then(
      () => true,
      (error: unknown) => !isUnbound(error),
    )
    .finally(() => connection.destroy());
}
