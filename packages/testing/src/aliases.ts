// Deprecated type aliases, and the low-level types that earlier releases of this package exposed.

export type { /** @deprecated Use `TestScope`. */ TestScope as Scope } from './api/scope.ts';
export type { /** @deprecated Use `ServerRole`. */ ServerRole as Role } from './servers/world.ts';
export type { Action } from './faults/faults.ts';
export type { FrameFacts } from './faults/frames.ts';
export type { Turns } from './time/time.ts';

/** Values of the option `storage`. */
export type Storage = 'memory' | 'tmp' | (string & {});
