// Writes a copy of a reused buffer to a socket. Large writes use pooled chunks: allocating costs more than copying.

import type { Socket } from 'node:net';

const chunkBytes = 65536;
const sparesMax = 64;
const spares: Buffer[] = [];

export function writeCopy(socket: Socket, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    const piece = bytes.subarray(at, at + chunkBytes);
    // Copy short pieces exactly: a mostly empty pooled chunk would hold far more memory than the backlog reports.
    if (piece.length < chunkBytes / 2) return void socket.write(Buffer.from(piece));
    const chunk = spares.pop() ?? Buffer.allocUnsafeSlow(chunkBytes);
    chunk.set(piece);
    socket.write(chunk.subarray(0, piece.length), (error) => {
      if (!error && spares.length < sparesMax) spares.push(chunk);
    });
  }
}
