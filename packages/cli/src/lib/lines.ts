// Streams the lines of stdin, without line endings.

import { isUtf8 } from 'node:buffer';
import { notUtf8, splitLines } from '@corral/text';
import { UsageError } from './exit-codes.ts';
import { decodeFile } from './user-input.ts';

const name = 'standard input';

/** Throws UsageError at the first line that is not valid text, unless it is a comment. */
export async function* linesOf(input: AsyncIterable<Uint8Array | string>): AsyncGenerator<string> {
  let count = 0;
  for await (const bytes of piecesOf(input)) {
    const isComment = bytes[0] === 0x23 && !bytes.subarray(0, -2).includes('\r');
    if (count > 0 && !isComment && !isUtf8(bytes)) throw new UsageError(`${name} ${notUtf8} (line ${count + 1})`);
    const lines = splitLines(count === 0 && !isComment ? decodeFile(name, bytes) : bytes.toString());
    if (lines.at(-1) === '') lines.pop();
    count += lines.length;
    yield* lines;
  }
}

/** Splits the input after each LF. UTF-16 input is not split, because byte 0x0A also occurs inside its characters. */
async function* piecesOf(input: AsyncIterable<Uint8Array | string>): AsyncGenerator<Buffer> {
  const pending: Buffer[] = [];
  let isUtf16: boolean | undefined;
  for await (const chunk of input) {
    let rest = Buffer.from(chunk);
    if (rest.length === 0) continue;
    isUtf16 ??= rest[0] >= 0xfe;
    for (let end = isUtf16 ? -1 : rest.indexOf('\n'); end >= 0; end = rest.indexOf('\n')) {
      yield Buffer.concat([...pending.splice(0), rest.subarray(0, end + 1)]);
      rest = rest.subarray(end + 1);
    }
    pending.push(rest);
  }
  yield Buffer.concat(pending);
}
