// Deprecated aliases for renamed exports. The deprecated method `Client.read` is defined in its class.

export type { CommonClientOptions as ClientOptions } from './api/create-client.ts';
