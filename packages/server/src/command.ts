// What `corral server` and `corral config check` run. This entry is not published.

export { metricsReference } from './reference.ts';
export { rehearseStart } from './rehearsal.ts';
export type { RehearsedData } from './rehearsal.ts';
export { portFailures } from './rehearse-ports.ts';
export type { PortFailure } from './rehearse-ports.ts';
export { runServer } from './run.ts';
