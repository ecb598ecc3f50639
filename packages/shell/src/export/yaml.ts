// Writes and reads YAML. Import it on demand, so that the library loads only when it is needed.

import {
  CORE_SCHEMA,
  EVENT_ID,
  YAML11_SCHEMA,
  YAMLException,
  binaryTag,
  constructFromEvents,
  dump,
  mergeTag,
  omapTag,
  pairsTag,
  parseEvents,
  setTag,
  timestampTag,
} from 'js-yaml';
import type { DocumentEvent, Event } from 'js-yaml';
import { ExportError } from './error.ts';

/** The text has no aliases and no folded lines. It quotes every string that YAML 1.1 or 1.2 would read as another type. */
export const yamlOf = (value: object): string =>
  dump(value, { noRefs: true, lineWidth: -1, quoteStyle: 'double', maxOutputLength: Infinity });

const rowsPerSlice = 100;
const listKey = 'nodes:\n';

/** The text of `{ nodes: rows }`. It is made in slices, because the library's syntax tree is many times its size. */
export function yamlOfRows(rows: readonly object[]): string {
  const sliceAt = (at: number): string => yamlOf({ nodes: rows.slice(at, at + rowsPerSlice) });
  const slices = [sliceAt(0)];
  for (let at = rowsPerSlice; at < rows.length; at += rowsPerSlice) slices.push(sliceAt(at).slice(listKey.length));
  return slices.join('');
}

/** YAML 1.2, with the types of 1.1 where a tag asks for them. */
const schema = CORE_SCHEMA.withTags(
  [binaryTag, omapTag, pairsTag, setTag],
  [mergeTag, timestampTag].map((tag) => ({ ...tag, implicit: false })),
);

/** YAML requires an escape for these, but exports up to Corral 0.5.0 have U+FFFE and U+FFFF as they are. */
const unprintable = /[\x01-\x08\v\f\x0e-\x1f\x7f-\x84\x86-\x9f\ufffe\uffff]/g;

const maxDepth = 100;
const plainReasons = new Map([
  [`nesting exceeded maxDepth (${maxDepth})`, `the YAML is nested too deeply, beyond ${maxDepth} levels`],
  ['deficient indentation', 'a value in brackets or quotes must be indented further than its key'],
]);

/** Returns the one document of a text, or undefined if it has none. An error names its line. */
export function parseYaml(source: string): unknown {
  try {
    // Events hold only offsets, so the values come from the unchanged text.
    const events = parseEvents(source.replace(unprintable, '\ufffd'), { maxDepth });
    refuseSecondDocument(source, events);
    const { directives = [] } = (events.at(0) as DocumentEvent | undefined) ?? {};
    const isOld = directives.some((one) => one.kind === 'yaml' && one.version === '1.1');
    const options = { source, schema: isOld ? YAML11_SCHEMA : schema, maxTotalMergeKeys: source.length };
    const [document] = constructFromEvents(events, options);
    if (events.some(({ type }) => type === EVENT_ID.ALIAS)) refuseAliasBomb(source, document);
    return document;
  } catch (cause) {
    if (!(cause instanceof YAMLException) || cause.mark === undefined) throw cause;
    const { line, column, snippet } = cause.mark;
    const problem = plainReasons.get(cause.reason) ?? cause.reason;
    throw new ExportError(`${problem} at line ${line + 1}, column ${column + 1}:\n\n${snippet}`, { cause });
  }
}

function refuseSecondDocument(source: string, events: readonly Event[]): void {
  const at = events.findIndex(({ type }, index) => index > 0 && type === EVENT_ID.DOCUMENT);
  if (at < 0) return;
  // Only its content has a position, unless that is empty.
  const [{ explicitStart }, content] = [events[at] as DocumentEvent, events[at + 1]];
  const start = 'start' in content ? content.start : 'valueStart' in content ? content.valueStart : -1;
  const before = start < 0 ? source : source.slice(0, start);
  const line = (explicitStart ? before.slice(0, before.lastIndexOf('\n---') + 1) : before).split('\n').length;
  throw new ExportError(
    `a second YAML document begins at line ${line}; an export is one document: split the file, or remove that "---"`,
  );
}

/** Enough for a long ACL that every node shares. */
const valuesPerCharacter = 100;

/** Aliases share their values, so they cost nothing until something walks through all of them. */
function refuseAliasBomb(source: string, document: unknown): void {
  const counts = new Map<object, number>();
  const countOf = (value: unknown): number => {
    if (typeof value !== 'object' || value === null) return 1;
    if (!counts.has(value)) {
      // A value that contains itself has no end.
      counts.set(value, Infinity);
      const count = Object.values(value).reduce((sum: number, part) => sum + countOf(part), 1);
      counts.set(value, count);
    }
    return counts.get(value)!;
  };
  const max = valuesPerCharacter * source.length;
  if (countOf(document) > max) throw new ExportError(`its aliases expand to more than ${max} values`);
}
