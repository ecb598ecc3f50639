// Corral servers inside a test, with virtual time and faults on demand.

export { startEnsemble, startServer } from './api/start.ts';
export type { ServerOptions, Storage, TestServer } from './api/test-server.ts';
export type { EnsembleOptions, MemberRef, TestEnsemble } from './api/test-ensemble.ts';
export type { TestMember } from './api/test-member.ts';

// Types that TestServer and TestEnsemble share.
export type { Seed, TestService } from './api/service.ts';
export type { FlatSettings } from '@corral/config';

// Virtual time for tests.
export { VirtualClock } from './time/time.ts';
export type { Duration, Turns } from './time/time.ts';

// Types for fault injection.
export type { Action, Fault, FaultHit, FaultInjector, FaultOp, InjectedFault } from './faults/faults.ts';

// The state of servers and clients.
export type { ClientRef, ServerRole, TestEvent, TestListener } from './servers/world.ts';
export type { NodeFacts, SessionFacts, WatcherFacts } from './api/inspect.ts';
export type { LeakPolicy, LeakReport } from './api/inspect.ts';
export type { TestScope } from './api/scope.ts';
export type { FrameFacts, FrameOp } from './faults/frames.ts';
