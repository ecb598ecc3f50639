// The little that servers in memory need from the platform. start.ts has Node's answer; a web page brings its own.

import type { Credentials } from '@corral/server/authority';
import type { FlatSettings } from '@corral/server/embedded';
import type { CoreOptions } from '../machine/machine.ts';
import type { Door } from '../network/acceptor.ts';

/** A TCP port in front of a server. */
export interface Port {
  readonly port: number;
  listen(): Promise<number>;
  close(): Promise<void>;
}

/** The surroundings of servers in memory. */
export interface Platform {
  /** Turns settings into the options of the core, for one life of a server. Throws for settings that it cannot honour. */
  coreOptions(settings: FlatSettings, life: { readonly sid: number; readonly startedAt: number }): CoreOptions;
  /** Reports sessions that were left open. */
  warn(problem: string): void;
}

/** A platform as the servers use it. Only Node has TCP ports, so they are not part of the public interface. */
export interface PlatformWithPorts extends Platform {
  /** Makes a TCP port. Throws where there are none. */
  portFor(door: Door, srvr: (() => string) | undefined, tls: Credentials | undefined): Port;
}
