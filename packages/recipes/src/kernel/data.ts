// Data that a recipe keeps beyond the call that passed it.

import type { DataInput } from '@corral/client/core';

/** Avoids `instanceof`, which fails for bytes of another realm. */
const isBytes = (value: unknown): value is Uint8Array =>
  Object.prototype.toString.call(value) === '[object Uint8Array]';

export const isData = (value: unknown): value is DataInput =>
  value === null || typeof value === 'string' || isBytes(value);

/** The caller may reuse its buffer. */
export const copyOf = (data: DataInput): DataInput => (isBytes(data) ? new Uint8Array(data) : data);
