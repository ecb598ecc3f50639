// A Corral server inside this process.

export type { FlatSettings } from '@corral/config';
export { startServer } from './start-server.ts';
export type { RunningServer } from './start-server.ts';
