// The only place that sets V8's flags (decision 40). They are process-wide, so an embedded server never does.

import { setFlagsFromString } from 'node:v8';
import { smallMemoryBytes } from '@corral/config';
import { hasNodeOption } from '@corral/platform';
import { usesInternals } from '../net/internals.ts';
import { collectYoungEarly } from './young-generation.ts';

// It keeps the code of an election while that is unused, because V8 would compile it again while writes wait. And V8's
// memory reducer, which takes a moderate load for none, would compact the heap while requests wait (garbage.ts).
// young-generation.ts needs gc().
const undisturbed = '--no-flush-bytecode --memory-reducer-gc-count=0 --expose-gc';
// At 100 writes a second, V8 would take many minutes to optimize the path of a write, which is a tenth slower until then.
// Compiling sooner costs CPU time after a start, so only members do it: each of their writes passes three servers.
// Maglev keeps its threshold, so that the code of an election is not compiled while writes wait.
const optimizedEarly = '--invocation-count-for-turbofan=1000';
// It grows in one step, or resident memory would creep up for hours under a steady load, like a leak.
const inOneStep = '--semi-space-growth-factor=64';

// V8 has read --max-semi-space-size before any script runs, so only the growth towards it can be chosen.
const heaps = {
  small: { old: '--heap-growing-percent=30', young: '--semi-space-growth-factor=1' },
  medium: { old: undisturbed, young: inOneStep },
  // Under a moderate load, V8 would collect the whole heap after each 8 MB of growth.
  large: { old: `${undisturbed} --heap-growing-percent=200`, young: inOneStep },
} as const;

/** Up to this size, the limits on memory leave no room for a heap that is two thirds garbage. */
const mediumMemoryBytes = 4 * 2 ** 30;

type Heap = keyof typeof heaps;

let areSet = false;

/** V8 keeps the heap small by itself, but only if it sees the limit. */
export const heapFor = (memoryBytes: number): Heap =>
  memoryBytes <= smallMemoryBytes ? 'small' : memoryBytes <= mediumMemoryBytes ? 'medium' : 'large';

/** Call it before data is loaded or a thread starts. Later calls do nothing: Node warns that a change can crash. */
export function setV8Flags(heap: Heap, env: NodeJS.ProcessEnv, isMember = false): void {
  if (areSet) return;
  areSet = true;
  if (!usesInternals()) return;
  const { old, young } = heaps[heap];
  const isYoungChosen = hasNodeOption(/semi[-_]space/, env);
  const compiler = isMember && heap !== 'small' ? optimizedEarly : '';
  // Writes in flight survive one garbage collection, so V8 would take them for long-lived and allocate all later ones
  // in the old generation. That costs a tenth of the throughput.
  setFlagsFromString(`--no-allocation-site-pretenuring ${old} ${compiler} ${isYoungChosen ? '' : young}`);
  if (heap !== 'small') collectYoungEarly();
}

/** For a command that plans the writes of a whole subtree. V8 would let garbage grow to several times that plan. */
export function limitHeapGrowth(): void {
  if (areSet) return;
  areSet = true;
  // Without the second flag, large values would cause a collection of the whole heap for every few megabytes.
  if (usesInternals()) setFlagsFromString('--heap-growing-percent=50 --external-memory-accounted-in-global-limit');
}

let isCompiled = false;

/**
 * Has V8 compile every function that `load` imports. It would otherwise compile each at its first call, and a failover
 * makes hundreds of those while writes wait. Call it before a thread starts.
 */
export function compiledAhead<T>(load: () => Promise<T>): Promise<T> {
  if (isCompiled || !usesInternals()) return load();
  isCompiled = true;
  setFlagsFromString('--no-lazy');
  return load().finally(() => setFlagsFromString('--lazy'));
}
