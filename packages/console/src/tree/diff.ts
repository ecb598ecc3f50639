// Line-based three-way diff and merge.

/** Corresponding lines of a three-way diff (base, theirs, mine), and who changed them. `both` is a conflict. */
export interface Chunk {
  readonly changed: 'neither' | 'theirs' | 'mine' | 'alike' | 'both';
  readonly base: readonly string[];
  readonly theirs: readonly string[];
  readonly mine: readonly string[];
}

/** Size limit of the longest-common-subsequence table. A change that needs more is treated as one replaced block. */
const cellsMax = 4_000_000;

/** For each line of `a`, its index in `b`; -1 for a line that `b` no longer has. */
function matches(a: readonly string[], b: readonly string[]): number[] {
  const found = a.map(() => -1);
  let [start, endA, endB] = [0, a.length, b.length];
  for (; start < endA && start < endB && a[start] === b[start]; start++) found[start] = start;
  while (endA > start && endB > start && a[endA - 1] === b[endB - 1]) found[--endA] = --endB;
  const width = endB - start + 1;
  if ((endA - start + 1) * width > cellsMax) return found;
  const lengths = new Uint16Array((endA - start + 1) * width);
  const cell = (i: number, j: number) => (i - start) * width + j - start;
  for (let i = endA - 1; i >= start; i--)
    for (let j = endB - 1; j >= start; j--)
      lengths[cell(i, j)] =
        a[i] === b[j] ? lengths[cell(i + 1, j + 1)] + 1 : Math.max(lengths[cell(i + 1, j)], lengths[cell(i, j + 1)]);
  for (let [i, j] = [start, start]; i < endA && j < endB;) {
    if (a[i] === b[j]) found[i++] = j++;
    else if (lengths[cell(i + 1, j)] >= lengths[cell(i, j + 1)]) i++;
    else j++;
  }
  return found;
}

const same = (a: readonly string[], b: readonly string[]) =>
  a.length === b.length && a.every((line, at) => line === b[at]);

/** Splits the three texts into chunks at the base lines that neither side changed. */
export function diff3(baseText: string, theirText: string, myText: string): Chunk[] {
  const [base, theirs, mine] = [baseText, theirText, myText].map((text) => text.split('\n'));
  const [inTheirs, inMine] = [matches(base, theirs), matches(base, mine)];
  const chunks: Chunk[] = [];
  for (let [b, t, m] = [0, 0, 0]; b < base.length || t < theirs.length || m < mine.length;) {
    let kept = 0;
    while (inTheirs[b + kept] === t + kept && inMine[b + kept] === m + kept) kept++;
    let end = b + kept;
    if (kept === 0) while (inTheirs[end] === -1 || inMine[end] === -1) end++;
    const [theirEnd, myEnd] =
      kept > 0 ? [t + kept, m + kept] : [inTheirs[end] ?? theirs.length, inMine[end] ?? mine.length];
    const lines = { base: base.slice(b, end), theirs: theirs.slice(t, theirEnd), mine: mine.slice(m, myEnd) };
    chunks.push({ ...lines, changed: whoChanged(lines) });
    [b, t, m] = [end, theirEnd, myEnd];
  }
  return chunks;
}

function whoChanged({ base, theirs, mine }: Omit<Chunk, 'changed'>): Chunk['changed'] {
  if (same(theirs, mine)) return same(base, mine) ? 'neither' : 'alike';
  return same(base, mine) ? 'theirs' : same(base, theirs) ? 'mine' : 'both';
}

const [opening, middle, closing] = [`${'<'.repeat(7)} yours`, '='.repeat(7), `${'>'.repeat(7)} theirs`];

/** Merges the changes of both sides. A conflict keeps both versions between git-style markers. */
export const merged = (chunks: readonly Chunk[]): string =>
  chunks
    .flatMap(({ changed, theirs, mine }) =>
      changed === 'both' ? [opening, ...mine, middle, ...theirs, closing] : changed === 'theirs' ? theirs : mine,
    )
    .join('\n');

/** True if the text still contains a conflict marker. */
export const hasMarkers = (text: string): boolean =>
  text.split('\n').some((line) => line === opening || line === closing);
