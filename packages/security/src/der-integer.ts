// Apart from asn1.ts, so that the published declarations name no type of node-forge.

import { library, tags } from './asn1.ts';

export function derOfInteger(value: number): Uint8Array<ArrayBuffer> {
  const bytes = Buffer.from(library().integerToDer(value).getBytes(), 'latin1');
  return Uint8Array.of(tags.integer, bytes.length, ...bytes);
}
