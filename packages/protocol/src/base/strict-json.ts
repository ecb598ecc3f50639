// A strict reader of the JSON that users write, whose errors name the line.

/** JSON.parse that rejects duplicate keys. The comment key "//" may repeat. */
export function parseJson(text: string): unknown {
  const value = parseWithLine(text);
  if ((text.match(possibleKeyEnds)?.length ?? 0) > keyCountOf(value)) refuseRepeatedKey(text);
  return value;
}

/** Matches the end of every key, and little else. If the value has as many keys, none was lost. */
const possibleKeyEnds = /"(?<![^\\]\\")\s*:/g;

function keyCountOf(value: unknown): number {
  let count = 0;
  for (const open = [value]; open.length > 0;) {
    const part = open.pop();
    if (typeof part !== 'object' || part === null) continue;
    const members = Object.values(part);
    if (!Array.isArray(part)) count += members.length;
    for (const member of members) open.push(member);
  }
  return count;
}

function refuseRepeatedKey(text: string): void {
  const open: Set<string>[] = [];
  for (const { 0: token, 1: quoted, 2: colon, index } of text.matchAll(/[{}]|("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g)) {
    if (token === '{') open.push(new Set());
    else if (token === '}') open.pop();
    else if (colon !== undefined && quoted !== '"//"') {
      const [keys, key] = [open.at(-1)!, quoted.includes('\\') ? (JSON.parse(quoted) as string) : quoted.slice(1, -1)];
      if (keys.has(key))
        throw new SyntaxError(`the key ${quoted} appears twice, at position ${index}${lineAt(text, index)}`);
      keys.add(key);
    }
  }
}

const lineAt = (text: string, index: number): string =>
  text.trimEnd().includes('\n') ? ` (line ${text.slice(0, index).split('\n').length})` : '';

/** Limits the search for an error's position, which parses the text about twenty times. */
const searchedLengthMax = 8 << 20;

function parseWithLine(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    // Strip the line and column from the JSON.parse error: only newer Node versions add them, and not to every error.
    const message = cause.message.replace(/ \(line \d+ column \d+\)$/, '').replace(/\s+/g, ' ');
    const position = /at position (\d+)$/.exec(message)?.[1] ?? unexpectedTokenIn(text.slice(0, searchedLengthMax));
    throw new SyntaxError(message + (position === undefined ? '' : lineAt(text, Number(position))), { cause });
  }
}

/** Locates a JSON "unexpected token" error by bisecting for the shortest prefix of `text` that causes it. */
function unexpectedTokenIn(text: string): number | undefined {
  const fails = (length: number): boolean => {
    try {
      JSON.parse(text.slice(0, length));
      return false;
    } catch (error) {
      return (error as Error).message.startsWith('Unexpected token');
    }
  };
  let [good, bad] = [0, text.length];
  if (!fails(bad)) return undefined;
  while (bad - good > 1) {
    const middle = (good + bad) >> 1;
    if (fails(middle)) bad = middle;
    else good = middle;
  }
  return good;
}

export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
