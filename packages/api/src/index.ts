// The HTTP API's routes and schemas. The console imports only types from here, so that zod stays out of its bundle.

export { checkRequest, checked } from './check.ts';
export { openApiSteps, openApiText } from './openapi.ts';
export { ProblemError, problemMediaType, problemOf } from './problem.ts';
export type { Problem, ProblemCode, ProblemExtras } from './problem.ts';
export { httpApiReference } from './reference.ts';
export { apiBase, capabilities, splitKey } from './route.ts';
export type { Capability, Method, Preconditions, Route, RouteKey, RouteTable } from './route.ts';
export { routes } from './routes.ts';
export type { RouteInput, RouteName, RouteOutput, RouteRequest, Routes } from './routes.ts';
export type { Operation } from './routes/data.ts';
export type { Alert, Ensemble, Member, ReconfigPreview, Samples } from './routes/ensemble.ts';
export type { Change, Decision, Txn } from './routes/history.ts';
export type { Credentials, Me } from './routes/login.ts';
export { exportedNode } from './routes/subtrees.ts';
export type { ExportedNode, SubtreeChange } from './routes/subtrees.ts';
export type { Child, Match } from './routes/tree.ts';
export { streamEvents, topics } from './topics.ts';
export type { EventData, EventName, Topic, TopicName, TopicText } from './topics.ts';
export type { AclEntry, Encoding, Identity, Node, NodeAcl, Stat } from './values.ts';
export { onOwnClock, sessionView } from './autopsy.ts';
export type { Outage, SessionEnd, SessionSummary, SessionView, Visit } from './autopsy.ts';
export { durationText, endOf, serverText, verdictOf } from './verdict.ts';
export type { Verdict } from './verdict.ts';
export type { Autopsy } from './routes/sessions.ts';
export type { Deletion, PastValue, RestorePlan, Revision } from './routes/past.ts';
export type { Setting } from './routes/settings.ts';
