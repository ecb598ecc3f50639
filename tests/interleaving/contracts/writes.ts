// The contract of every write: it happens once if the call resolves, at most once if the error is ambiguous, and
// otherwise not at all. It stores what the arguments held at the call.

import type { Codec } from '@corral/client';
import type { Outcome } from '../run/actor.ts';
import type { Run } from '../run/run.ts';

/** Compares what the callers were told with the number of their writes that the server has applied. */
export function checkWrites(run: Run, outcomes: readonly Outcome[], applied: number): void {
  if (!run.hasAllData) return;
  const done = outcomes.filter(({ is }) => is === 'done').length;
  const possible = outcomes.filter(({ is }) => is !== 'refused').length;
  run.check(applied >= done, 'a write that resolves is stored');
  run.check(applied <= possible, 'a write is stored at most once, and not after a definite error');
}

/** Passes a text as a buffer, and overwrites that as soon as the call returns. */
export function withBuffer<T>(text: string, call: (buffer: Uint8Array) => T): T {
  const buffer = Buffer.from(text);
  const result = call(buffer);
  buffer.fill('#');
  return result;
}

/** Passes an array, and empties it as soon as the call returns. */
export function withArray<E, T>(elements: readonly E[], call: (array: E[]) => T): T {
  const array = [...elements];
  const result = call(array);
  array.length = 0;
  return result;
}

/** A codec that hands on the caller's own buffer. */
export const bytes: Codec<Uint8Array> = { encode: (data) => data, decode: (data) => data };
