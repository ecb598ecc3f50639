// Clients on Node: connections by TCP and TLS, tracing through diagnostics channels.

import type { ConnectionOptions } from 'node:tls';
import type { AddressInput } from '../transport/connection-string.ts';
import type { WithOptionalUuid } from '../lib/clock.ts';
import type { Client } from './client.ts';
import * as portable from './create-client.ts';
import type { CommonClientOptions } from './create-client.ts';
import type { ConnectLimits } from '../connection/lifecycle.ts';
import { diagnosticsTracer } from '../tracing/diagnostics.ts';
import { tcpTransport } from '../transport/tcp.ts';
import type { Transport } from '../transport/transport.ts';

/** Options of a client. */
export interface ClientOptions extends CommonClientOptions {
  /** Options for TLS, as Node's `tls.connect` takes them: `ca`, `cert` and `key` as PEM, or `pfx`. */
  readonly tls?: ConnectionOptions;
  /**
   * Opens the connections to servers. With TLS, it receives `tls` in each target and must return `secure` links.
   * @default tcpTransport({ tls })
   */
  readonly transport?: Transport;
}
/** Options of `connect`. */
export interface ConnectOptions extends ClientOptions, ConnectLimits {}

/**
 * Creates a client that connects in the background. Its calls wait for the connection; so does `client.connect()`.
 * @throws TypeError for an invalid address or option
 */
export function createClient(address: AddressInput, options: WithOptionalUuid<ClientOptions> = {}): Client {
  return portable.createClient(address, withNodeDefaults(options));
}

function withNodeDefaults(options: WithOptionalUuid<ClientOptions>): Parameters<typeof portable.createClient>[1] {
  return { tracer: diagnosticsTracer, ...options, transport: options.transport ?? tcpTransport() };
}

/**
 * Connects to an ensemble. Without a `timeout`, it gives up as soon as every server has refused, or after 30 seconds when
 * some do not answer. With one, it keeps trying for that long, unless `failFast` is set.
 * @throws ConnectError with the failure of every address
 * @throws TypeError for an invalid address or option
 * @example
 * const zk = await connect('zk1:2181,zk2:2181,zk3:2181/app', { sessionTimeout: 10_000 });
 */
export async function connect(address: AddressInput, options: WithOptionalUuid<ConnectOptions> = {}): Promise<Client> {
  options.signal?.throwIfAborted();
  return await portable.connected(portable.startClient(address, withNodeDefaults(options)), options);
}
