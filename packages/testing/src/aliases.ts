// Types of earlier releases, and the types of their low-level members.

export type { /** @deprecated Use `TestScope`. */ TestScope as Scope } from './scope.ts';
export type { /** @deprecated Use `ServerRole`. */ ServerRole as Role } from './world.ts';
export type { Action } from './faults.ts';
export type { FrameFacts } from './frames.ts';
export type { Turns } from './time.ts';

/** Values of the option `storage`. */
export type Storage = 'memory' | 'tmp' | (string & {});
