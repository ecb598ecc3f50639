// `@corral/server/cluster`: ensemble health checks, shared by the CLI and the HTTP API. It is a separate entry point so
// that the CLI need not load the whole server.

export * from '../admin-client/index.ts';
export { isAnyAddress, listed, preview, previewJson, reconfigAdvice, withSilentJoiners } from './change.ts';
export type { Change, Preview } from './change.ts';
export { diagnoseLive } from './checks.ts';
export type { Checked } from './checks.ts';
export { grouped, treeLimits } from './diagnosis/facts.ts';
export type { AdminProbe, Finding, LiveFacts, Report, TreeFacts } from './diagnosis/facts.ts';
export { Inquiry, addressesOf, laggingMembers } from './diagnosis/inquiry.ts';
export { withoutNamespaces } from './diagnosis/report.ts';
export { sequencePercent } from './diagnosis/resources.ts';
export { isOpenToAll } from './diagnosis/security.ts';
export { clientEndpoint, clusterStatus } from './members.ts';
export type { ClusterStatus, MemberStatus, Seen } from './members.ts';
export { count, observersOf, quorumFacts, survivesWords } from './quorum.ts';
export { RollCall, roundMs } from './roll-call.ts';
export type { Reply } from './roll-call.ts';
export { isLoopbackAddress } from '../util/addresses.ts';
/** The syntax of a dynamic configuration file. */
export { PropertySyntaxError, parseProperties } from '../config/properties.ts';
