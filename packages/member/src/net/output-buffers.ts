import { OutputBuffers } from '@corral/core/threads';

/** The output buffers of all client connections on this thread. */
export const outputBuffers: OutputBuffers = new OutputBuffers();
