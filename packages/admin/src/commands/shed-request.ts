// Parses the body of the admin command shed_connections. Error messages begin as in ZooKeeper 3.10.

import { EncodingError, decodeFile } from '@corral/text';

const bodyBytesMax = 16384;
const example = 'such as {"percentage": 25}';

/** Returns the percentage of connections to close, or an error message. */
export async function readPercentage(body: AsyncIterable<Uint8Array> | undefined): Promise<number | string> {
  let request: { readonly percentage?: unknown } | null;
  try {
    const chunks: Uint8Array[] = [];
    let length = 0;
    // Read to the end even above the limit: leaving the loop would close the socket before the response.
    for await (const chunk of body ?? []) if ((length += chunk.length) <= bodyBytesMax) chunks.push(chunk);
    if (length === 0) return `Request body is required, ${example}`;
    if (length > bodyBytesMax) return `Request body has ${length} bytes; the limit is ${bodyBytesMax}`;
    request = JSON.parse(decodeFile('the request body', Buffer.concat(chunks))) as typeof request;
  } catch (error) {
    const cause = error instanceof EncodingError ? error.message : `expected JSON ${example}`;
    return `Invalid JSON or failed to read request body: ${cause}`;
  }
  const value = request?.percentage;
  if (value === undefined) return 'Missing required field: percentage';
  const isValid = (typeof value === 'number' || typeof value === 'string') && /^(\d\d?|100)$/.test(String(value));
  return isValid ? Number(value) : 'Percentage must be between 0 and 100, as a whole number';
}
