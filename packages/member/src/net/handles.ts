// Raw TCP handles of Node, without a `Socket`, whose allocation and collection are half the cost of a new session.
// These Node internals are undocumented, so they are checked before use; the fallback is ordinary sockets.

import type { Server, Socket } from 'node:net';
import { internalHandle } from './internals.ts';

export interface Handle {
  readonly fd: number;
  onread: () => void;
  /** Maintained by Node's `net.Socket`, which calls `readStart` only if this is false. */
  reading?: boolean;
  unref(): void;
  useUserBuffer(buffer: Uint8Array): void;
  readStart(): number;
  readStop(): number;
  getpeername(into: { address?: string; port?: number }): number;
  setNoDelay(isOn: boolean): number;
  setKeepAlive(isOn: boolean, delay: number): number;
  close(closed?: () => void): void;
}

interface ListeningHandle extends Handle {
  onconnection: (error: number, accepted: Handle) => void;
}

interface StreamBinding {
  readonly streamBaseState?: Int32Array;
  readonly kReadBytesOrError?: number;
}

const methods = ['useUserBuffer', 'readStart', 'readStop', 'getpeername', 'setNoDelay', 'setKeepAlive'] as const;
let lastRead: Int32Array | undefined;

/** Inside `onread`: the number of bytes in the buffer. Negative at the end of the stream and on errors. */
export const bytesRead = (): number => lastRead![0];

function findLastRead(): Int32Array | undefined {
  try {
    const node = process as unknown as { binding(name: string): StreamBinding };
    const { streamBaseState: state, kReadBytesOrError: at } = node.binding('stream_wrap');
    return at === undefined ? undefined : state?.subarray(at, at + 1);
  } catch {
    return undefined; // Node's permission model forbids process.binding
  }
}

/** The TCP or TLS handle of a socket, if this runtime allows reading from it directly. */
export function handleOf(socket: Socket): Handle | undefined {
  const handle = internalHandle(socket) as Handle | undefined;
  if (handle === undefined) return undefined;
  lastRead ??= findLastRead();
  const isUsable = typeof handle.onread === 'function' && typeof handle.useUserBuffer === 'function';
  return isUsable && lastRead !== undefined ? handle : undefined;
}

/** Makes a listening server pass on handles instead of emitting 'connection', if this runtime allows it. */
export function acceptHandles(server: Server, keepAlive: boolean, accept: (handle: Handle) => void): void {
  const listening = internalHandle(server) as ListeningHandle | undefined;
  const state = listening && findLastRead();
  if (state === undefined || typeof listening?.onconnection !== 'function') return;
  // Keep ordinary sockets if the handle has no file descriptor (Windows) or lacks a required method.
  if (!(listening.fd >= 0) || methods.some((name) => typeof listening[name] !== 'function')) return;
  lastRead = state;
  const report = listening.onconnection.bind(listening);
  listening.onconnection = (error, handle) => {
    if (error !== 0) return report(error, handle);
    handle.setNoDelay(true);
    if (keepAlive) handle.setKeepAlive(true, 0);
    accept(handle);
  };
}
