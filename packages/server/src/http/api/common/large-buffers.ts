// A large request or answer passes several stages, and each takes up to a few milliseconds for a megabyte.

import { setImmediate as turn } from 'node:timers/promises';

const largeBytes = 32_768;
/** To parse, check or convert one value of JSON takes about as long as to copy so many bytes. */
export const bytesPerValue = 128;

/** After a socket's event, one immediate still runs before any other socket is read. */
const pause = (): Promise<void> => turn().then(() => turn());

/** Between two stages: lets the event loop turn if the data is large. */
export const pauseIfLarge = (bytes: number): Promise<void> | undefined => (bytes > largeBytes ? pause() : undefined);
