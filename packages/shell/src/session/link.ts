// The shell's interface to a server. The CLI implements it with the client, the console over HTTP.

import type { CallOptions, Client, Data, WatchListener, WatchOption } from '@corral/client/core';
import type { WatchBook } from './watch-registry.ts';

type Reads = 'getText' | 'exists' | 'children' | 'getAcl' | 'sync' | 'ephemerals' | 'countDescendants' | 'whoAmI';
type Writes = 'create' | 'set' | 'delete' | 'setAcl';
type Others = 'addWatch' | 'removeWatches' | 'getConfig' | 'reconfig';

/** The methods of the client that commands call. They fail with a `ZkError`. */
export interface ShellClient extends Pick<Client, Reads | Writes | Others> {
  get(path: string, options?: CallOptions & WatchOption): Promise<Data>;
  multi(): { delete(path: string): unknown; commit(options?: CallOptions): Promise<unknown> };
}

/** Prints a WatchedEvent. */
export type Announce = (state: string, type: string, path: string | null, zxid: bigint) => void;

/** The shell's connection. */
export interface Link {
  readonly server: string;
  /** The connection state shown in the prompt, such as CONNECTED. */
  readonly word: string;
  readonly alive: boolean;
  readonly watches: WatchBook;
  /** Passed to every watch; prints its events. */
  readonly listener: WatchListener;
  /** Runs client calls, and converts a ZkError to zkCli's message for `path`. */
  call<T>(path: string | null, work: (client: ShellClient, options: CallOptions) => Promise<T>): Promise<T>;
  /** Prints that watches were removed. */
  removed(types: readonly string[], path: string): void;
  /** Adds an identity. A refusal may arrive later, as an event. */
  addAuth(scheme: string, auth: string): Promise<void> | void;
  close(): Promise<void>;
}
