// Reads a JSON body within two bounds: its bytes, and the number of its values. A megabyte of `[0,0,…` would take far
// longer to parse and to check than a megabyte of data.

import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import { TextDecoder } from 'node:util';
import { ProblemError } from '@corral/api';
import { isFromBrowser } from '../../common/cross-site.ts';
import { bytesPerValue, pauseIfLarge } from '../common/large-buffers.ts';

const valuesMax = 5000;
/** Bytes of a request body that are scanned before yielding to the event loop. */
const countedBytes = 65_536;
const utf8Bom = Buffer.from('\ufeff');
const [quote, backslash, comma, bracket, brace] = Buffer.from('"\\,[{');

/** Counts the values of a JSON text, chunk by chunk, without parsing it. */
class ValueCounter {
  count = 0;
  #isInString = false;
  /** Bytes to skip in the next chunk: 1 if the previous chunk ended with an escaping backslash. */
  #skipped = 0;

  add(chunk: Buffer): void {
    let isInString = this.#isInString;
    let at = this.#skipped;
    for (; at < chunk.length; at++) {
      const byte = chunk[at];
      if (byte === quote) isInString = !isInString;
      else if (byte === backslash) at++;
      else if (!isInString && (byte === comma || byte === bracket || byte === brace)) this.count++;
    }
    this.#isInString = isInString;
    this.#skipped = at - chunk.length;
  }
}

/** Reads and parses a JSON request body; undefined if there is none. Throws ProblemError if invalid or too large. */
export async function readJson(request: IncomingMessage, bytesMax: number): Promise<unknown> {
  const { 'content-length': length = '0', 'transfer-encoding': chunked, 'content-type': type = '' } = request.headers;
  if (length === '0' && chunked === undefined) return undefined;
  // Tolerate the form content type, the default of curl and Java, except from a browser: it could be a cross-site form.
  const isDefaultType = /^(application\/x-www-form-urlencoded *(;|$)|$)/i.test(type) && !isFromBrowser(request.headers);
  if (!isDefaultType && !/^application\/json *(;|$)/i.test(type))
    throw new ProblemError('UnsupportedMediaType', 'send the body with the header Content-Type: application/json');
  const values = new ValueCounter();
  const bytes = await readBytes(request, Number(length), bytesMax, values);
  if (bytes.length === 0) return undefined;
  await pauseIfLarge(bytes.length);
  if (!isUtf8(bytes)) throw new ProblemError('BadRequest', 'the request body is not UTF-8');
  const text = bytes.toString('utf8', bytes.subarray(0, utf8Bom.length).equals(utf8Bom) ? utf8Bom.length : 0);
  // Reject the key __proto__, which validation would silently drop. Inside a string, its quotes would be escaped.
  if (text.includes('__proto__') && /(?<!\\)"__proto__"\s*:/.test(text))
    throw new ProblemError('BadRequest', 'the body has the key __proto__, which is not allowed');
  await pauseIfLarge(bytes.length);
  const value = parse(text);
  await pauseIfLarge(bytes.length + values.count * bytesPerValue);
  return value;
}

/** Parses JSON that came inside a string of the body, with the same limit on its values. */
export function parseEmbedded(text: string, name: string): unknown {
  const values = new ValueCounter();
  if (text.length > valuesMax) values.add(Buffer.from(text));
  if (values.count > valuesMax) throw new ProblemError('TooLarge', `${name} has more than ${valuesMax} values`);
  return parse(text, name);
}

function parse(text: string, name = 'the request body'): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    // Report only the position, because the parser's message may quote a password.
    throw new ProblemError('BadRequest', `${name} is not JSON${/ at position \d+/.exec(String(error))?.[0] ?? ''}`);
  }
}

/** The byte order mark of UTF-16 starts with a byte that UTF-8 never uses. */
const utf16DecoderFor = (firstByte: number): TextDecoder | undefined =>
  firstByte < 0xfe ? undefined : new TextDecoder(firstByte === 0xff ? 'utf-16le' : 'utf-16be', { fatal: true });

/** Reads the request body within its limits, converting UTF-16 to UTF-8. */
async function readBytes(
  request: IncomingMessage,
  announced: number,
  bytesMax: number,
  values: ValueCounter,
): Promise<Buffer> {
  const tooLarge = (limit: string): ProblemError => {
    request.resume(); // drain the body, or a client that is still sending never reads the response
    return new ProblemError('TooLarge', `the request body has more than ${limit}`);
  };
  if (announced > bytesMax) throw tooLarge(`${bytesMax} bytes`);
  const chunks: Buffer[] = [];
  let bytes = 0;
  let utf16: TextDecoder | undefined;
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      if (bytes === 0) utf16 = utf16DecoderFor(chunk[0]);
      bytes += chunk.length;
      // Process a large body chunk in pieces: one event loop turn can deliver dozens of chunks, or the whole body.
      for (let at = 0; at < chunk.length; at += countedBytes) {
        const raw = chunk.subarray(at, at + countedBytes);
        const piece = utf16 === undefined ? raw : Buffer.from(utf16.decode(raw, { stream: true }));
        values.add(piece);
        chunks.push(piece);
        await pauseIfLarge(bytes);
      }
      if (bytes > bytesMax || values.count > valuesMax) break;
    }
    if (request.readableEnded) utf16?.decode();
  } catch (error) {
    request.resume();
    const isMalformed = (error as NodeJS.ErrnoException).code === 'ERR_ENCODING_INVALID_ENCODED_DATA';
    throw new ProblemError(
      'BadRequest',
      isMalformed ? 'the request body is not UTF-8 or UTF-16' : 'the request body ended before it was complete',
    );
  }
  if (bytes > bytesMax) throw tooLarge(`${bytesMax} bytes`);
  if (values.count > valuesMax) throw tooLarge(`${valuesMax} values`);
  return Buffer.concat(chunks);
}
