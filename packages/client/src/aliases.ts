// Names of earlier releases.

export type { CommonClientOptions as ClientOptions } from './create-client.ts';
