// Node encrypts each write into a buffer of that write's size, and keeps two such buffers until the socket closes. No budget
// counts them. So a TLS socket is given one record at a time, however much is written or queued.

import { TLSSocket } from 'node:tls';

/** With the overhead of a record, this fits the smallest buffer that Node adds, which has 16 KiB. */
const recordBytesMax = 16_000;

type Done = (error?: Error | null) => void;

const bytesOf = (chunk: Buffer | string, encoding: BufferEncoding): Buffer =>
  typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;

/** Splits long chunks, and joins short ones. */
function* recordsOf(chunks: readonly Buffer[]): Generator<Buffer, undefined> {
  let parts: Buffer[] = [];
  let room = recordBytesMax;
  const record = (): Buffer => (parts.length === 1 ? parts[0] : Buffer.concat(parts));
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + room);
      parts.push(part);
      at += part.length;
      room -= part.length;
      if (room > 0) continue;
      yield record();
      parts = [];
      room = recordBytesMax;
    }
  }
  if (parts.length > 0) yield record();
}

/** Replaces the two methods with which a stream writes, so its queue, 'drain' and callbacks stay as they are. */
export function writeInRecords(socket: TLSSocket): TLSSocket {
  socket._write = write;
  socket._writev = writeQueued;
  return socket;
}

function write(this: TLSSocket, chunk: Buffer | string, encoding: BufferEncoding, done: Done): void {
  const bytes = bytesOf(chunk, encoding);
  if (bytes.length <= recordBytesMax) writeRecord(this, bytes, done);
  else writeEach(this, recordsOf([bytes]), done);
}

function writeQueued(
  this: TLSSocket,
  queued: { chunk: Buffer | string; encoding: BufferEncoding }[],
  done: Done,
): void {
  writeEach(this, recordsOf(queued.map(({ chunk, encoding }) => bytesOf(chunk, encoding))), done);
}

function writeEach(socket: TLSSocket, records: Iterator<Buffer, undefined>, done: Done): void {
  const writeNext: Done = (error) => {
    const record = error || socket.destroyed ? undefined : records.next().value;
    if (record === undefined) done(error);
    else writeRecord(socket, record, writeNext);
  };
  writeNext();
}

function writeRecord(socket: TLSSocket, record: Buffer, done: Done): void {
  TLSSocket.prototype._write.call(socket, record, 'buffer' as BufferEncoding, done);
}
