// Supervises a pod's server, for the Helm chart and for the manifest of `corral init`: after SIGTERM, decides when it may stop.

import type { Context } from '../../lib/context.ts';
import { pause } from '../../lib/time.ts';
import { hostOf, podOf } from './mounted.ts';
import { askPeer, hasLostName, serveState } from './peers.ts';
import { Termination } from './termination.ts';
import type { PodView } from './termination.ts';

export interface SupervisedPod extends Pick<PodView, 'self' | 'members'> {
  readonly listenAddress: string;
  /** Checks the pods on this AdminServer port instead of their client ports, which may require a certificate. */
  readonly adminPort?: number;
  /** Creates the step that changes the members. It is repeated until SIGTERM. */
  readonly reconciler?: (view: PodView, isTerminating: () => boolean) => () => Promise<void>;
}

const pollMs = 1000;
const stopMsMax = 60_000;

/** Resolves once the state port is open. Aborts `stop` when the server is to stop, and ends when `stop` is aborted. */
export async function supervise(
  { self, members, listenAddress, adminPort, reconciler }: SupervisedPod,
  statePort: number,
  stop: AbortController,
  stderr: Context['stderr'],
): Promise<void> {
  let lastLine = '';
  const log = (line: string): void => {
    if (line !== lastLine) stderr.write(`${(lastLine = line)}\n`);
  };
  const ask: PodView['ask'] = (member) =>
    member === self
      ? askPeer(self, undefined, '127.0.0.1', adminPort)
      : askPeer(member, statePort, hostOf(member), adminPort);
  const view = { self, members, ask, log, now: () => performance.now() };
  let termination: Termination | undefined;
  const reconcile = reconciler?.(view, () => termination !== undefined);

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
        await (current === undefined ? reconcile?.() : pollTermination(current));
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
