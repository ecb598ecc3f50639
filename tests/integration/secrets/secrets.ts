// The secrets, and how to recognize them in any output.

import { constants, inflateRawSync } from 'node:zlib';

export const secrets = {
  /** The present value of closed nodes. */
  value: 'presentvalue7qx4k2',
  /** A value that was replaced, or whose node was deleted. */
  former: 'formervalue3zw9m5',
  /** A part of the names of nodes below a closed parent. */
  name: 'hiddenname8vj6t1',
  /** The name of a top-level node. It is a secret only if `/` may not be listed. */
  namespace: 'tenantname5hb2r7',
} as const;

export type Secret = keyof typeof secrets;

/** Within longer data, the base64 of a text depends on its offset, and its ends depend on its neighbors. */
const spellingsOf = (text: string): string[] => [
  text,
  Buffer.from(text).toString('hex'),
  Buffer.from(text).toString('hex').toUpperCase(),
  ...[0, 1, 2].flatMap((skipped) => {
    const whole = Buffer.from(text.slice(skipped, text.length - ((text.length - skipped) % 3)));
    return [whole.toString('base64'), whole.toString('base64url')];
  }),
];

const gzipHeaderBytes = 10;

/** The output, and the content of each gzip stream in it. Other bytes may follow a stream. */
function unpacked(output: string): string[] {
  const contents = [...output.matchAll(new RegExp(String.fromCharCode(0x1f, 0x8b, 8), 'g'))].flatMap(({ index }) => {
    try {
      const bytes = Buffer.from(output.slice(index + gzipHeaderBytes), 'latin1');
      return unpacked(inflateRawSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH }).toString('latin1'));
    } catch {
      return []; // the magic number was there by chance
    }
  });
  return [output, ...contents];
}

/** `output` holds bytes as Latin-1. */
export function secretsIn(output: string): Secret[] {
  const texts = unpacked(output);
  const has = (spelling: string): boolean => texts.some((text) => text.includes(spelling));
  return (Object.keys(secrets) as Secret[]).filter((secret) => spellingsOf(secrets[secret]).some(has));
}
