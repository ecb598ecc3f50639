// The shared part of a simulation.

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
  /** Options for setting up a server. */
  configFor(sid: number): EnsembleConfig;
  readonly kind: MachineKind;
  readonly auditor: Auditor;
  /** Whether something happens now that may happen at any time, and seldom does. */
  chance(name: Perturbation): boolean;
  /** A line for whoever reads along; never part of the trace. */
  note(line: string, sid?: number): void;
}
