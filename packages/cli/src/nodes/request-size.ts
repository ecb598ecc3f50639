// No request returns jute.maxbuffer, and a server closes the connection on a larger request, which leaves the outcome of a
// write unknown. So a large write is preceded by a harmless request of the same size.

import { randomUUID } from 'node:crypto';
import { ZkError } from '@corral/client';
import { limits } from '@corral/protocol';
import { emptyNode, refusal, requestBytes } from './write.ts';
import type { Subject, Write } from './write.ts';
import { ifAllowed } from './walk.ts';
import { frameLimits } from '../connection/with-client.ts';
import type { Task } from '../connection/with-client.ts';

/** Throws TooLarge unless the server accepts a request of this size. */
export async function probeSize(task: Task, write: Subject, bytes: number): Promise<void> {
  const tooLarge = (limit: string): Error => refusal(write, 'TooLarge', `a request of ${bytes} bytes exceeds ${limit}`);
  if (bytes > frameLimits.maxRequestBytes) throw tooLarge(`the limit of this command, ${frameLimits.maxRequestBytes}`);
  // Probe twice, because one lost connection may be unrelated to the request size.
  if (!(await accepts(task, bytes)) && !(await accepts(task, bytes))) throw tooLarge("the server's jute.maxbuffer");
}

async function accepts({ client, call }: Task, bytes: number): Promise<boolean> {
  const path = `/corral-size-probe-${randomUUID()}`;
  const padding = bytes - requestBytes(client, { op: 'setData', path, node: emptyNode });
  try {
    await client.set(path, new Uint8Array(Math.max(0, padding)), call);
  } catch (error) {
    if (ZkError.is(error, 'NoNode') || ZkError.is(error, 'NoAuth')) return true;
    if (!ZkError.is(error, 'ConnectionLoss')) throw error;
    // This read waits until the client has reconnected, and fails if the server is down.
    await ifAllowed(client.exists(path, call));
    return false;
  }
  return true;
}

/** Builds the description of a write that uses the default ACL. */
export function plainWrite(op: Write['op'], path: string, data: Uint8Array | string): Write {
  return { op, path, node: { ...emptyNode, data: typeof data === 'string' ? Buffer.from(data) : data } };
}

/** Throws TooLarge if the write is too large for the server. Sizes within the default jute.maxbuffer are not tested. */
export async function checkSize(task: Task, write: Write): Promise<void> {
  const bytes = requestBytes(task.client, write);
  if (bytes > limits.frameBytesMax) await probeSize(task, write, bytes);
}

export async function checkMultiSize(task: Task, writes: readonly Write[]): Promise<void> {
  // A multi has an 8-byte request header, a 9-byte header per operation, and a 9-byte terminator.
  const bytes = writes.reduce((sum, write) => sum + requestBytes(task.client, write) + 1, 8 + 9);
  if (bytes > limits.frameBytesMax) await probeSize(task, { op: 'multi', path: writes[0].path }, bytes);
}
