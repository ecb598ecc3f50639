// Queues borrowed bytes on a socket. Large writes use recycled chunks, because fresh memory costs more than the copy.

import type { Socket } from 'node:net';

const chunkBytes = 65536;
const sparesMax = 64;
const spares: Buffer[] = [];

export function writeCopy(socket: Socket, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    const piece = bytes.subarray(at, at + chunkBytes);
    // A short piece in a whole chunk would hold far more memory than the backlog shows.
    if (piece.length < chunkBytes / 2) return void socket.write(Buffer.from(piece));
    const chunk = spares.pop() ?? Buffer.allocUnsafeSlow(chunkBytes);
    chunk.set(piece);
    socket.write(chunk.subarray(0, piece.length), (error) => {
      if (!error && spares.length < sparesMax) spares.push(chunk);
    });
  }
}
