// Supervises a pod's server: applies the chart's member list until SIGTERM, then decides when the server may stop.

import { reconfigure } from '../cluster/reconfigure.ts';
import type { Context } from '../../lib/context.ts';
import { pause } from '../../lib/time.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { Membership } from './membership.ts';
import { hostOf, podOf } from './mounted.ts';
import type { Mounted } from './mounted.ts';
import { askPeer, hasLostName, serveState } from './peers.ts';
import { superLogin } from './scale.ts';
import { Termination } from './termination.ts';
import type { PodView } from './termination.ts';

export interface SupervisedPod extends Pick<PodView, 'self' | 'members'> {
  readonly mounted: Mounted;
  readonly listenAddress: string;
}

const pollMs = 1000;
const stopMsMax = 60_000;

/** Resolves once the state port is open. Aborts `stop` when the server is to stop, and ends when `stop` is aborted. */
export async function supervise(
  { self, members, mounted, listenAddress }: SupervisedPod,
  statePort: number,
  stop: AbortController,
  { globals, context }: { readonly globals: GlobalOptions; readonly context: Context },
): Promise<void> {
  let lastLine = '';
  const log = (line: string): void => {
    if (line !== lastLine) context.stderr.write(`${(lastLine = line)}\n`);
  };
  const ask: PodView['ask'] = (member) =>
    member === self ? askPeer(self, undefined, '127.0.0.1') : askPeer(member, statePort);
  const view = { self, members, ask, log, now: () => performance.now() };
  const membership = new Membership(view);
  const login = superLogin([self], mounted, globals);
  let termination: Termination | undefined;

  async function followList(): Promise<void> {
    const change = await membership.next(mounted.members());
    if (change !== undefined && termination === undefined) await reconfigure(change, { yes: true }, login(), context);
  }

  async function pollTermination(current: Termination): Promise<void> {
    let reason = await current.poll();
    if (reason === undefined && (await hasLostName(hostOf(self))))
      reason = `${hostOf(self)} no longer resolves to this pod`;
    if (reason === undefined) return;
    log(`${podOf(self)} stops: ${reason}`);
    stop.abort();
    // Kill a hung shutdown ourselves. The kubelet would wait for the whole, long grace period.
    setTimeout(() => process.kill(process.pid, 'SIGKILL'), stopMsMax).unref();
  }

  async function run(): Promise<void> {
    while (!stop.signal.aborted) {
      // Read the SIGTERM state before the pause, so that pods deleted together see each other at their first poll.
      const current = termination;
      await pause(pollMs, stop.signal);
      if (stop.signal.aborted) return;
      try {
        await (current === undefined ? followList() : pollTermination(current));
      } catch (error) {
        log(`${podOf(self)} waits to ${current ? 'stop' : 'reconfigure'}: ${(error as Error).message}`);
      }
    }
  }

  await serveState(self, statePort, listenAddress, () =>
    stop.signal.aborted ? 'stopping' : (termination?.state ?? 'running'),
  );
  // Only the first SIGTERM counts: a kubelet that restarts sends the signal again.
  process.on('SIGTERM', () => (termination ??= new Termination(view)));
  void run();
}
