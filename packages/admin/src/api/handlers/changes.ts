// The handler of the change stream: checks the reader and its position, and bounds the number of streams.

import { Readable } from 'node:stream';
import { ProblemError } from '@corral/api';
import { prefersEventStream } from '../../common/accept.ts';
import { endingText } from '../changes/events.ts';
import { Pages } from '../changes/pages.ts';
import { startOf } from '../changes/start.ts';
import { ChangeStream } from '../changes/stream.ts';
import type { Call, Handlers } from '../context/call.ts';
import { PastAccess } from '../operations/past-access.ts';

/** Most open change streams. With the console's event streams, a quarter of the admin connections stays for probes. */
const streamsMax = 32;
const streamsPerCallerMax = 24;

export function changeHandlers() {
  const accounts = new Map<Call, string | undefined>();
  const pagesByTree = new WeakMap<object, Pages>();
  return {
    'GET /changes': async ({ query }, call) => {
      const { reply, signal, host } = call;
      const { path, follow } = query;
      const { 'last-event-id': resumed } = reply.request.headers;
      const access = new PastAccess(call, path);
      if (!access.refresh()) throw new ProblemError('NoAuth', `this caller may not read ${path}`, { path });
      const { tree } = host.engine.inspect();
      const pages = pagesByTree.get(tree) ?? new Pages();
      pagesByTree.set(tree, pages);
      signal.throwIfAborted();
      checkRoom(call.caller.account(), [...accounts.values()]);
      accounts.set(call, call.caller.account());
      signal.addEventListener('abort', () => accounts.delete(call));
      pages.open(path, signal);
      const start = await startOf(String(resumed ?? '') || query.after, follow, call);
      const format = query.format ?? (prefersEventStream(reply.request.headers) ? 'sse' : 'ndjson');
      if (format === 'ndjson') reply.type('application/x-ndjson');
      reply.header('x-accel-buffering', 'no'); // for nginx
      if ('type' in start) return Readable.from(endingText(format, start), { objectMode: false });
      const stream = new ChangeStream({ call, pages, tree, access, path, format, follow }, start);
      void stream.run();
      return stream.output;
    },
  } satisfies Partial<Handlers>;
}

function checkRoom(account: string | undefined, open: readonly (string | undefined)[]): void {
  const refuse = (why: string): never => {
    throw new ProblemError('TooManyRequests', `${why}, which is the limit; close one, or use another member`);
  };
  if (open.length >= streamsMax) refuse(`this server has ${streamsMax} change streams open`);
  if (open.filter((one) => one === account).length >= streamsPerCallerMax)
    refuse(`this caller has ${streamsPerCallerMax} change streams open`);
}
