// Corral servers inside of a test, with virtual time and faults on demand.

export { startEnsemble, startServer } from './start.ts';
export type { ServerOptions, TestServer } from './test-server.ts';
export type { EnsembleOptions, MemberRef, TestEnsemble } from './test-ensemble.ts';
export type { TestMember } from './test-member.ts';

// The common part of server and ensemble.
export type { Seed, TestService } from './service.ts';
export type { FlatSettings } from '@corral/server/embedded';

// Time.
export { VirtualClock } from './time.ts';
export type { Duration } from './time.ts';

// Faults.
export type { Fault, FaultHit, FaultInjector, FaultOp, InjectedFault } from './faults.ts';

// The state of servers and clients.
export type { ClientRef, ServerRole, TestEvent, TestListener } from './world.ts';
export type { NodeFacts, SessionFacts, WatcherFacts } from './inspect.ts';
export type { LeakPolicy, LeakReport } from './leaks.ts';
export type { TestScope } from './scope.ts';
export type { FrameOp } from './frames.ts';

// Names of earlier releases.
export type * from './aliases.ts';
