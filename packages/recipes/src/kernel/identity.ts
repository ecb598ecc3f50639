// The identity that a contender writes to its node, as JSON that people and other clients can read.

import type { Client } from '@corral/client/core';

/**
 * A process that holds or waits for a lock, permit or leadership. For other client libraries, only `id` and `node` are
 * set.
 */
export interface Contender {
  /** Name of the contending process; for other client libraries, the data of the contender's node as text. */
  readonly id: string;
  /** The option `name` of the contender's client. */
  readonly name?: string;
  /** Host name. */
  readonly host?: string;
  /** Process id. */
  readonly pid?: number;
  /** When the contender began to wait, by its own clock, in ISO 8601. */
  readonly since?: string;
  /** The value that the contender passed as its `data` option. */
  readonly data?: unknown;
  /** Name of the contender's ephemeral node. */
  readonly node: string;
}

/** The identity that other contenders see. */
export interface IdentityOptions {
  /**
   * Name of this process.
   * @default host name and process id
   */
  readonly id?: string | undefined;
  /** Application data that other processes see when they list the contenders. It is stored as JSON. */
  readonly data?: unknown;
}

interface ProcessFacts {
  readonly pid?: number;
  getBuiltinModule?(name: string): unknown;
}

/** The current process; undefined in a browser. Recipes import no module of a platform. */
const platform = (globalThis as { readonly process?: ProcessFacts }).process;

export const builtin = <T>(name: string): T | undefined => platform?.getBuiltinModule?.(name) as T | undefined;

let knownHost: string | undefined;
/** The host name, cached because reading it is a system call. */
const hostName = (): string | undefined => (knownHost ??= builtin<{ hostname(): string }>('node:os')?.hostname());

export function identityOf({ clock, name }: Client, options: IdentityOptions): Omit<Contender, 'node'> {
  const host = hostName();
  const pid = platform?.pid;
  return {
    id: options.id ?? (host === undefined ? clock.uuid() : `${host}:${pid ?? 0}`),
    ...(name === undefined ? {} : { name }),
    ...(host === undefined ? {} : { host }),
    ...(pid === undefined ? {} : { pid }),
    since: new Date().toISOString(),
    ...(options.data === undefined ? {} : { data: options.data }),
  };
}

export function readContender(node: string, data: Uint8Array): Contender {
  const text = new TextDecoder().decode(data);
  try {
    const parsed: unknown = JSON.parse(text);
    if (isFacts(parsed)) return { ...parsed, node };
  } catch {
    // The data is not our JSON: another client library wrote this node, so use its whole text as the id.
  }
  return { id: text, node };
}

const isFacts = (parsed: unknown): parsed is Omit<Contender, 'node'> =>
  typeof parsed === 'object' && parsed !== null && 'id' in parsed && typeof parsed.id === 'string';
