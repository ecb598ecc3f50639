// A typed client for Corral and ZooKeeper, on Node.

// Everything that does not depend on the platform; core.ts lists it.
export * from './core.ts';

// Connecting: `connect` waits for the session, `createClient` returns at once.
export { connect, createClient } from './api/node.ts';
export type { ClientOptions, ConnectOptions } from './api/node.ts';

// TCP and TLS, for transports that wrap them.
export { tcpTransport } from './transport/tcp.ts';
export type { TcpOptions } from './transport/tcp.ts';
