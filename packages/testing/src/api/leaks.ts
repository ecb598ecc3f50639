// Leaks of a test: sessions that nobody closed, with their ephemeral nodes and watches.

import type { SessionFacts, WatcherFacts } from './inspect.ts';

/** Sessions that a test did not close. */
export interface LeakReport {
  /** Sessions that are still open. */
  readonly sessions: readonly SessionFacts[];
  /** All watches. */
  readonly watchers: readonly WatcherFacts[];
}

/** Reaction to open sessions when the server is closed: emit a process warning, throw, ignore them, or call back. */
export type LeakPolicy = 'warn' | 'throw' | 'ignore' | ((report: LeakReport) => void);

/** Undefined when there are no leaks. */
export function describeLeaks({ sessions, watchers }: LeakReport): string | undefined {
  if (sessions.length === 0) return undefined;
  const lines = sessions.map(({ id, isConnected, ephemerals }) => {
    const watched = watchers.filter(({ session }) => session === id).map(({ path }) => path);
    return [
      `  session 0x${id.toString(16)} ${isConnected ? 'is connected' : 'has no connection'}`,
      ...(ephemerals.length > 0 ? [`    ephemerals: ${ephemerals.join(', ')}`] : []),
      ...(watched.length > 0 ? [`    watches: ${watched.join(', ')}`] : []),
    ].join('\n');
  });
  return `the test ends with ${sessions.length} open session(s); close clients, or \`await using\` them:\n${lines.join('\n')}`;
}
