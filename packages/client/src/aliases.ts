// Exports under the names of earlier releases. The renamed method `Client.read` must stay in its class.

export type { CommonClientOptions as ClientOptions } from './api/create-client.ts';
