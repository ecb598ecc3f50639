// Streams the lines of stdin, without line endings.

import { EncodingError, decodeCommented, getBOMEncoding, isGarbled, splitLines } from '@corral/text';

/** Throws EncodingError at the first line that is neither valid text nor a comment. */
export async function* linesOf(input: AsyncIterable<Uint8Array | string>): AsyncGenerator<string> {
  let count = 0;
  for await (const bytes of piecesOf(input)) {
    const lines = splitLines(decodeCommented(bytes));
    if (lines.at(-1) === '') lines.pop();
    for (const line of lines) {
      count++;
      if (isGarbled(line) && !/^[ \t]*#/.test(line)) throw new EncodingError('standard input', count);
      yield line;
    }
  }
}

/** Splits the input after each LF, so that a line runs before the next one arrives. In UTF-16, that byte ends no line. */
async function* piecesOf(input: AsyncIterable<Uint8Array | string>): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0);
  for await (const chunk of input) {
    rest = Buffer.concat([rest, Buffer.from(chunk)]);
    if (getBOMEncoding(rest)?.startsWith('utf-16') === true) continue;
    for (let end = rest.indexOf('\n'); end >= 0; end = rest.indexOf('\n')) {
      yield rest.subarray(0, end + 1);
      rest = rest.subarray(end + 1);
    }
  }
  yield rest;
}
