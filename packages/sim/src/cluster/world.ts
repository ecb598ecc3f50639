// The environment that all simulated servers and clients share: event queue, network, settings and checkers.

import type { Trace } from '../base/trace.ts';
import type { EventQueue } from '../events.ts';
import type { Knobs, Perturbation } from '../knobs/knobs.ts';
import type { MachineKind } from '../machine/machine.ts';
import type { Network } from '../network/network.ts';
import type { Random } from '../base/random.ts';
import type { Scheduler } from '../base/scheduler.ts';
import type { EnsembleConfig } from '@corral/protocol';
import type { Auditor } from '../checkers/auditor.ts';

export interface World {
  readonly seed: number;
  readonly random: Random;
  readonly queue: EventQueue;
  readonly scheduler: Scheduler;
  readonly network: Network;
  readonly trace: Trace;
  readonly knobs: Knobs;
  readonly config: EnsembleConfig;
  /** The ensemble configuration that server `sid` has before its first start. */
  configFor(sid: number): EnsembleConfig;
  readonly kind: MachineKind;
  readonly auditor: Auditor;
  /** Randomly decides if a rare behavior, such as a late timer, happens now. Its knob gives the percentage. */
  chance(name: Perturbation): boolean;
  /** Logs a line. Log lines do not affect the trace hash. */
  note(line: string, sid?: number): void;
}
