// Reads a JSON body within two bounds: its bytes, and the number of its values. A megabyte of `[0,0,…` would take far
// longer to parse and to check than a megabyte of data.

import type { IncomingMessage } from 'node:http';
import { ProblemError } from '@corral/api';
import { EncodingError, decodeFile } from '@corral/text';
import secureJson from 'secure-json-parse';
import { isFromBrowser } from '../../common/cross-site.ts';
import { bytesPerValue, pauseIfLarge } from '../common/large-buffers.ts';

const valuesMax = 5000;
/** Characters of a request body that are scanned before yielding to the event loop. */
const countedLength = 65_536;
const [quote, backslash, comma, bracket, brace] = Buffer.from('"\\,[{');

/** Counts the values of a JSON text, chunk by chunk, without parsing it. */
class ValueCounter {
  count = 0;
  #isInString = false;
  /** Characters to skip in the next chunk: 1 if the previous chunk ended with an escaping backslash. */
  #skipped = 0;

  add(chunk: string): void {
    let isInString = this.#isInString;
    let at = this.#skipped;
    for (; at < chunk.length; at++) {
      const code = chunk.charCodeAt(at);
      if (code === quote) isInString = !isInString;
      else if (code === backslash) at++;
      else if (!isInString && (code === comma || code === bracket || code === brace)) this.count++;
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
  const bytes = await readBytes(request, Number(length), bytesMax);
  if (bytes.length === 0) return undefined;
  await pauseIfLarge(bytes.length);
  const text = decode(bytes);
  const values = new ValueCounter();
  for (let at = 0; at < text.length; at += countedLength) {
    await pauseIfLarge(bytes.length);
    values.add(text.slice(at, at + countedLength));
    if (values.count > valuesMax) throw tooLarge(`${valuesMax} values`);
  }
  const value = parse(text);
  await pauseIfLarge(bytes.length + values.count * bytesPerValue);
  return value;
}

/** Parses JSON that came inside a string of the body, with the same limit on its values. */
export function parseEmbedded(text: string, name: string): unknown {
  const values = new ValueCounter();
  if (text.length > valuesMax) values.add(text);
  if (values.count > valuesMax) throw new ProblemError('TooLarge', `${name} has more than ${valuesMax} values`);
  return parse(text, name);
}

function decode(bytes: Buffer): string {
  try {
    return decodeFile('the request body', bytes);
  } catch (error) {
    throw error instanceof EncodingError ? new ProblemError('BadRequest', error.message) : error;
  }
}

function parse(text: string, name = 'the request body'): unknown {
  try {
    // The key __proto__ is refused, because validation would silently drop it.
    return secureJson.parse(text, { constructorAction: 'ignore' });
  } catch (error) {
    if (String(error).endsWith('forbidden prototype property'))
      throw new ProblemError('BadRequest', `${name} has the key __proto__, which is not allowed`);
    // Report only the position, because the parser's message may quote a password.
    throw new ProblemError('BadRequest', `${name} is not JSON${/ at position \d+/.exec(String(error))?.[0] ?? ''}`);
  }
}

const tooLarge = (limit: string): ProblemError =>
  new ProblemError('TooLarge', `the request body has more than ${limit}`);

async function readBytes(request: IncomingMessage, announced: number, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    if (announced > bytesMax) throw tooLarge(`${bytesMax} bytes`);
    for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > bytesMax) throw tooLarge(`${bytesMax} bytes`);
      chunks.push(chunk);
    }
  } catch (error) {
    request.resume(); // drain the body, or a client that is still sending never reads the response
    if (error instanceof ProblemError) throw error;
    throw new ProblemError('BadRequest', 'the request body ended before it was complete');
  }
  return Buffer.concat(chunks);
}
