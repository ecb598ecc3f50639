// Decides whether the server may use undocumented parts of Node and V8 (decision 40).

import type { Server, Socket } from 'node:net';

/** A check can find a missing internal, but not a changed one. Add a major version once the tests pass on it. */
export const testedMajors: readonly number[] = [20, 22, 24, 26];

/** Bun and Deno report a version of Node too. */
export const isTestedRuntime = (versions: Readonly<Record<string, string | undefined>>): boolean =>
  (versions['bun'] ?? versions['deno']) === undefined && testedMajors.includes(parseInt(versions['node'] ?? ''));

let isOn = isTestedRuntime(process.versions);

/** Applies to new listeners and connections of all servers in this thread, so `auto` keeps another server's choice. */
export function chooseInternals(setting: 'auto' | 'true' | 'false'): void {
  if (setting !== 'auto') isOn = setting === 'true';
}

export const usesInternals = (): boolean => isOn;

/** The libuv handle of a socket or listener. Undefined if internals are off, or it has none. */
export const internalHandle = (owner: Socket | Server): object | undefined =>
  isOn ? ((owner as { _handle?: object | null })._handle ?? undefined) : undefined;
