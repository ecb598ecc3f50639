// Platform services for in-memory servers. api/start.ts implements them for Node; a web page supplies its own.

import type { Credentials } from '@corral/authority';
import type { FlatSettings } from '@corral/config';
import type { CoreOptions } from '../machine/machine.ts';
import type { Acceptor } from '../network/acceptor.ts';

/** A TCP port in front of a server. */
export interface Port {
  readonly port: number;
  listen(): Promise<number>;
  close(): Promise<void>;
}

/** Platform services that in-memory servers need. */
export interface Platform {
  /** Converts settings to core options, at each start of a server. Throws for unsupported settings. */
  coreOptions(settings: FlatSettings, incarnation: { readonly sid: number; readonly startedAt: number }): CoreOptions;
  /** Reports sessions that were left open. */
  warn(problem: string): void;
  /** @internal The files, by name, that each new or wiped in-memory disk has. */
  readonly initialFiles?: Readonly<Record<string, Uint8Array>> | undefined;
}

/** Internal extension of `Platform` with TCP ports, which only Node provides. */
export interface PlatformWithPorts extends Platform {
  /** Creates a TCP listener for a server. Throws on platforms without TCP. */
  portFor(acceptor: Acceptor, srvr: (() => string) | undefined, tls: Credentials | undefined): Port;
}
