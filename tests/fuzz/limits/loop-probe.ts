// Loaded into a server under test with --import: measures how long the event loop was blocked, as CPU time of its
// main thread between two turns. The thread's waits on a busy machine do not count, so the result is the server's own
// doing. A connection to the socket in the query returns the longest block since the last one.

import { openSync, readSync } from 'node:fs';
import { createServer } from 'node:net';
import { isMainThread } from 'node:worker_threads';

const path = new URL(import.meta.url).searchParams.get('socket')!;
const buffer = Buffer.alloc(128);

/** CPU time of the main thread in milliseconds, from schedstat. */
function cpuTime(file: number): number {
  process.cpuUsage(); // forces an update of schedstat, which otherwise lags by a few milliseconds
  const length = readSync(file, buffer, 0, buffer.length, 0);
  return Number(buffer.toString('latin1', 0, length).split(' ')[0]) / 1e6;
}

/** Work of a kind that servers do, for a measure of how fast this machine is right now. */
function referenceWork(): number {
  const map = new Map<string, { i: number; text: string }>();
  for (let i = 0; i < 200_000; i++) map.set(`/reference/${i % 5000}`, { i, text: `${i}` });
  return map.size;
}

if (isMainThread) {
  const file = openSync(`/proc/self/task/${process.pid}/schedstat`, 'r');
  let longest = 0;
  let before = cpuTime(file);
  setInterval(() => {
    const now = cpuTime(file);
    longest = Math.max(longest, now - before);
    before = now;
  }, 1).unref();
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', (command: Buffer) => {
      if (command.toString().startsWith('calibrate')) {
        for (let round = 0; round < 3; round++) referenceWork();
        const began = cpuTime(file);
        referenceWork();
        socket.end(JSON.stringify({ referenceMs: cpuTime(file) - began }));
        return;
      }
      socket.end(JSON.stringify({ longestMs: longest, processorMs: cpuTime(file) }));
      longest = 0;
    });
  });
  server.listen(path);
  server.unref();
}
