// Spans and their ids. Spans are built after the fact, from recorded timestamps.

import { createHash, randomBytes } from 'node:crypto';
import type { SpanIds } from '@corral/protocol';

export type Attributes = Readonly<Record<string, string | number>>;

/** A trace span. Its times are milliseconds on the monotonic clock of this process. */
export interface Span extends SpanIds {
  readonly name: string;
  readonly parentId: string | undefined;
  readonly start: number;
  readonly end: number;
  /** True for the span of a whole client request (SpanKind.SERVER). */
  readonly isServer?: boolean;
  readonly attributes?: Attributes | undefined;
  readonly events?: readonly { readonly name: string; readonly at: number; readonly attributes: Attributes }[];
  readonly link?: SpanIds | undefined;
  /** Why the traced operation failed; undefined on success. */
  readonly error?: string | undefined;
}

/** Deterministic ids, so that all members derive the same trace from the same input. */
export function sharedIds(...facts: readonly (string | number | bigint)[]): SpanIds {
  const digest = createHash('sha256').update(facts.join('/')).digest('hex');
  return { traceId: digest.slice(0, 32), spanId: digest.slice(32, 48) };
}

let pool = Buffer.alloc(0);
let used = 0;

function randomId(bytes: number): string {
  if (used + bytes > pool.length) [pool, used] = [randomBytes(4096), 0];
  return pool.toString('hex', used, (used += bytes));
}

export const newSpanId = (): string => randomId(8);
export const newTraceId = (): string => randomId(16);

export function childOf(parent: SpanIds, name: string, start: number, end: number, attributes?: Attributes): Span {
  const { traceId, spanId: parentId } = parent;
  return { traceId, spanId: newSpanId(), parentId, name, start, end: Math.max(start, end), attributes };
}
