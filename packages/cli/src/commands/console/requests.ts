// Sends the console's requests. Paths are relative to the chroot, and errors are ProblemErrors.

import { fullRequest, relativePath } from '@corral/admin';
import type { TreeAccess } from '@corral/admin';
import { ProblemError } from '@corral/api';
import type { ProblemCode } from '@corral/api';
import { JuteReader, JuteWriter, limits, opNames, opcodes, ops, writeExpectedCzxid } from '@corral/protocol';
import type { OpName, OpRequest, OpResponse, OpRow, Stat } from '@corral/protocol';
import { sendEncoded } from '../../transfer/live-tree.ts';
import type { Link } from './link.ts';
import { RateLimit, costOf } from './rate-limit.ts';

const requestHeaderBytes = 8;

export const isProblem = (error: unknown, ...codes: ProblemCode[]): error is ProblemError =>
  error instanceof ProblemError && codes.includes(error.problem.code);

/** Turns the expected failures of a read into values. */
export const orAbsent = <T>(read: Promise<T>): Promise<T | 'missing' | 'closed'> =>
  read.catch((error: unknown) => {
    if (!isProblem(error, 'NoNode', 'NoAuth')) throw error;
    return error.problem.code === 'NoNode' ? 'missing' : 'closed';
  });

/** The client protocol shows container and TTL nodes as persistent. */
export const kindOf = ({ ephemeralOwner }: Stat) => (ephemeralOwner === 0n ? 'persistent' : 'ephemeral');

export class Requests implements Pick<TreeAccess, 'call' | 'send'> {
  readonly link: Link;
  readonly rate: RateLimit;
  /** Counts the console's writes, which invalidate its caches. */
  writes = 0;
  readonly #isWritable: boolean;

  constructor(link: Link, { scanRate, isWritable }: { readonly scanRate: number; readonly isWritable: boolean }) {
    this.link = link;
    this.rate = new RateLimit(scanRate);
    this.#isWritable = isWritable;
  }

  /** Every write passes here, including probes that change nothing: a server logs even a failed write. */
  admitWrite(): void {
    if (!this.#isWritable)
      throw new ProblemError('Forbidden', 'this sends a write, which needs corral console --write');
    this.writes++;
  }

  readonly call = async <N extends OpName>(name: N, request: OpRequest<N>, czxid?: number) => {
    const [row, { chroot }] = [ops[name] as OpRow<unknown, OpResponse<N>>, this.link];
    const write = (to: JuteWriter): void => {
      row.request.write(to, fullRequest(chroot, request));
      if (czxid !== undefined) writeExpectedCzxid(to, czxid);
    };
    const reply = await this.#send(name, write, (request as { path?: string }).path);
    const response = row.response.read(reply.response);
    const named = response as { path?: string } | undefined;
    if (named?.path !== undefined) named.path = relativePath(chroot, named.path);
    return { response, zxid: reply.zxid };
  };

  readonly send: TreeAccess['send'] = (opcode, write, options) =>
    this.#send(
      opNames.find((name) => opcodes[name] === opcode)!,
      write,
      options?.path,
    );

  async #send(op: OpName, write: (to: JuteWriter) => void, path: string | undefined) {
    const isRead = ops[op].access === 'read';
    if (!isRead) this.admitWrite();
    const to = new JuteWriter(64);
    write(to);
    // A server would close the connection, and leave the outcome unknown.
    if (to.length + requestHeaderBytes > limits.frameBytesMax)
      throw new ProblemError(
        'TooLarge',
        `the request exceeds ${limits.frameBytesMax} bytes, the default jute.maxbuffer`,
      );
    for (let isRetry = false; ; isRetry = true) {
      try {
        const task = { client: await this.link.client(), call: { timeout: this.link.timeout } };
        const { body, zxid } = await sendEncoded(task, op, path ?? '/', to.view());
        return { response: new JuteReader(body, 0, body.length, body.length), zxid };
      } catch (error) {
        const problem = this.link.problemOf(error, path);
        if (!isRead || !isProblem(problem, 'ConnectionLoss')) throw problem;
        if (isRetry) throw new ProblemError('Unavailable', `the server did not reply to ${op} ${path ?? ''}`);
      }
    }
  }

  async stat(path: string): Promise<Stat> {
    return (await this.call('exists', { path, watch: false })).response.stat;
  }

  /** `stat` as a part of a scan. */
  async scanStat(path: string, signal?: AbortSignal): Promise<Stat | 'missing' | 'closed'> {
    await this.rate.take(1, signal);
    return orAbsent(this.stat(path));
  }

  async scanData(path: string, { dataLength }: Stat, signal: AbortSignal) {
    await this.rate.take(costOf({ bytes: dataLength }), signal);
    return orAbsent(this.call('getData', { path, watch: false }).then(({ response }) => response));
  }
}
