// Frees an array buffer now. The garbage collector might run too late, or find that a scan still refers to it.

import { MessageChannel } from 'node:worker_threads';

/** Node 20 lacks `ArrayBuffer.transfer`. A closed port also detaches what it is given, and then drops it. */
export function freeMemory({ buffer }: Uint8Array): void {
  const { port1 } = new MessageChannel();
  port1.close();
  port1.postMessage(null, [buffer as ArrayBuffer]);
}
