// Yields to the event loop between the stages of a large request or response. Each takes up to a few ms per megabyte.

import { setImmediate as turn } from 'node:timers/promises';

const largeBytes = 32_768;
/** The cost of parsing, validating or converting one JSON value, in bytes copied. */
export const bytesPerValue = 128;

/**
 * Lets other sockets be served. Waits twice, as the first setImmediate after a socket event runs before their reads.
 */
const pause = (): Promise<void> => turn().then(() => turn());

export const pauseIfLarge = (bytes: number): Promise<void> | undefined => (bytes > largeBytes ? pause() : undefined);
