// As much of Protocol Buffers as etcd's requests and replies need.

import { BadReply } from '../scanner.ts';

const wireTypes = { varint: 0, bytes: 2 } as const;

function varint(value: number): number[] {
  return value < 0x80 ? [value] : [0x80 | (value & 0x7f), ...varint(value >>> 7)];
}

/** Encodes a varint field below 2^32, or a length-delimited field. */
export function field(number: number, value: number | Uint8Array): Buffer {
  if (typeof value === 'number') return Buffer.from([(number << 3) | wireTypes.varint, ...varint(value)]);
  return Buffer.concat([Buffer.from([(number << 3) | wireTypes.bytes, ...varint(value.length)]), value]);
}

/**
 * The values of a field whose number is below 16, as views; numbers stay encoded. A field that is 0, false or empty is not
 * sent, so it has none.
 */
export function valuesOf(message: Uint8Array, number: number): Uint8Array[] {
  const values: Uint8Array[] = [];
  let at = 0;
  while (at < message.length) {
    const tag = message[at++];
    const type = tag & 7;
    if (tag >= 0x80 || (type !== wireTypes.varint && type !== wireTypes.bytes)) break;
    let start = at;
    let length = 0;
    for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) length += ((byte = message[at++]) & 0x7f) * scale;
    if (type === wireTypes.bytes) {
      start = at;
      at += length;
    }
    if (tag >> 3 === number) values.push(message.subarray(start, at));
    if (at === message.length) return values;
  }
  if (message.length > 0) throw new BadReply('a reply is truncated, or has an unsupported wire type');
  return values;
}

const nothing = new Uint8Array(0);

/** The value of a field that does not repeat; empty when it was not sent. */
export const valueOf = (message: Uint8Array, number: number): Uint8Array => valuesOf(message, number)[0] ?? nothing;
