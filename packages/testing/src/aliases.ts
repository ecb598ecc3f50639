// Types of earlier releases, and the types of their low-level members.

export type { /** @deprecated Use `TestScope`. */ TestScope as Scope } from './api/scope.ts';
export type { /** @deprecated Use `ServerRole`. */ ServerRole as Role } from './servers/world.ts';
export type { Action } from './faults/faults.ts';
export type { FrameFacts } from './faults/frames.ts';
export type { Turns } from './time/time.ts';

/** Values of the option `storage`. */
export type Storage = 'memory' | 'tmp' | (string & {});
