// Tracing for Node by three channels of `node:diagnostics_channel`: `corral:request`, `corral:connect` and `corral:watch`.
// Without subscribers they cost almost nothing.

import { tracingChannel } from 'node:diagnostics_channel';
import type { TracingChannel } from 'node:diagnostics_channel';
import type { ConnectTrace, RequestTrace, Tracer, WatchTrace } from './tracer.ts';

export const channels = {
  request: tracingChannel<object, RequestTrace>('corral:request'),
  connect: tracingChannel<object, ConnectTrace>('corral:connect'),
  watch: tracingChannel<object, WatchTrace>('corral:watch'),
};

export const diagnosticsTracer: Tracer = {
  request: (trace, run) => traced(channels.request, trace, run),
  connect: (trace, run) => traced(channels.connect, trace, run),
  watch(trace, run) {
    if (hasSubscribers(channels.watch)) channels.watch.traceSync(run, trace);
    else run();
  },
};

const hasSubscribers = <C extends object>({
  start,
  end,
  asyncStart,
  asyncEnd,
  error,
}: TracingChannel<object, C>): boolean =>
  start.hasSubscribers ||
  end.hasSubscribers ||
  asyncStart.hasSubscribers ||
  asyncEnd.hasSubscribers ||
  error.hasSubscribers;

function traced<C extends object, T>(channel: TracingChannel<object, C>, trace: C, run: () => Promise<T>): Promise<T> {
  if (!hasSubscribers(channel)) return run();
  // `tracePromise` publishes its result to subscribers, so keep the real result, which has node data, out of it.
  let outcome!: Promise<T>;
  const shown = channel.tracePromise(() => {
    outcome = run();
    return outcome.then(() => undefined);
  }, trace);
  shown.catch(() => undefined);
  return outcome;
}
