// Writes and parses exports, for the CLI and the console. JSON, YAML and ndjson have the same fields.

import { checkOptions, kinds } from '@corral/client/core';
import type { OptionCheck } from '@corral/client/core';
import { isRecord, parseJson, pathProblem } from '@corral/protocol';
import { checkEndMarker, lacksHeader, ndjsonHeader, whyIncomplete, withEndMarker } from './completeness.ts';
import { ExportError, inPart } from './error.ts';

export { ExportError };

const formatVersion = 1;
const bareHeader = JSON.stringify({ corral: formatVersion });
export const documentFormats = ['json', 'ndjson', 'yaml'] as const;
export type DocumentFormat = (typeof documentFormats)[number];

export interface NodeJson {
  readonly path: string;
  readonly type?: 'persistent' | 'container' | 'ttl';
  /** The node's time to live in milliseconds. Only for TTL nodes. */
  readonly ttl?: number | undefined;
  readonly data?: string | null;
  readonly encoding?: 'utf8' | 'base64';
  readonly acl?: readonly { scheme: string; id: string; perms: string }[] | undefined;
  /** Stands for the readers that the access rules admit, unless they admit all. */
  readonly audience?: string | undefined;
  readonly ctime?: string | undefined;
  /** The number that the next sequential child gets. */
  readonly sequence?: number | undefined;
}

/**
 * Omits a counter that only counts the exported, non-sequential children. Otherwise, once a user has removed a child from the
 * file, an import would have to raise that counter.
 */
function withNeededCounters(nodes: readonly NodeJson[]): NodeJson[] {
  const [children, numbered] = [new Map<string, number>(), new Set<string>()];
  for (const { path } of nodes) {
    const parent = path.slice(0, path.lastIndexOf('/'));
    if (path !== '') children.set(parent, (children.get(parent) ?? 0) + 1);
    if (/^\d{10}$/.test(path.slice(-10))) numbered.add(parent);
  }
  return nodes.map((node) => {
    const { path, sequence } = node;
    const matters = sequence !== undefined && (numbered.has(path) || sequence > (children.get(path) ?? 0));
    return matters || sequence === undefined ? node : { ...node, sequence: undefined };
  });
}

export async function exportText(root: string, nodes: readonly NodeJson[], format: DocumentFormat): Promise<string> {
  const [head, rows] = [{ corral: formatVersion, root }, withNeededCounters(nodes)];
  if (format === 'ndjson') return [ndjsonHeader(head, rows), ...rows.map((row) => JSON.stringify(row)), ''].join('\n');
  if (format === 'json') return `${JSON.stringify({ ...head, nodes: rows }, null, 2)}\n`;
  const { yamlOf, yamlOfRows } = await import('./yaml.ts');
  return withEndMarker(yamlOf(head), yamlOfRows(rows));
}

export interface Export<N> {
  /** The path that was exported. */
  readonly root: string;
  readonly nodes: readonly N[];
}

interface Reader<N> {
  /** Converts a valid node. */
  readonly nodeOf: (node: NodeJson) => N;
  /** Accepts an export that may be truncated, which is otherwise an error. */
  readonly onIncomplete?: ((problem: string) => void) | undefined;
  /** These throw if the reader has no room for so much. */
  readonly checkNodeCount?: (source: 'export' | 'YAML export', count: number) => void;
  readonly checkDataLength: (length: number) => void;
}

/** Throws ExportError. */
export async function parseExport<N extends { readonly path: string }>(
  text: string,
  reader: Reader<N>,
): Promise<Export<N>> {
  const { onIncomplete = refuse } = reader;
  // Earlier Corral releases wrote an empty ndjson export as just a header line, but a truncated file looks the same.
  if (/^\{"corral":1,"root":"[^"]*"\}\r?\n$/.test(text)) {
    onIncomplete('the export has a header but no "nodes", so it may be truncated');
    return { root: '/', nodes: [] };
  }
  const isHeadless = lacksHeader(text);
  if (isHeadless)
    onIncomplete(`the export has lost its first line, so it may be incomplete; if it is not, put ${bareHeader} there`);
  const document = checkedFormat(await read(isHeadless ? `${bareHeader}\n${text}` : text, reader));
  const rows = rowsOf(document);
  const nodes = parseNodes(rows, reader);
  const problem = whyIncomplete(document, rows);
  if (problem !== undefined) onIncomplete(problem);
  return { root: typeof document['root'] === 'string' ? document['root'] : '', nodes };
}

/** The free texts of an export, to check their encoding. `parseExport` itself refuses data with a lone surrogate. */
export const textsOf = ({ root, nodes }: Export<Texts>): string[] => [
  root,
  ...nodes.flatMap(({ path, audience = '', acl = [] }) => [
    path,
    audience,
    ...acl.map(({ scheme, id }) => scheme + id),
  ]),
];

type Texts = Pick<NodeJson, 'path' | 'audience'> & {
  readonly acl?: readonly { readonly scheme: string; readonly id: string }[] | undefined;
};

function refuse(problem: string): never {
  throw new ExportError(problem);
}

function parseNodes<N extends { readonly path: string }>(rows: readonly unknown[], reader: Reader<N>): N[] {
  // Add up the data sizes after parsing: YAML aliases let a small file repeat a large value many times.
  const lengths = rows.map((row) => (isRecord(row) && typeof row['data'] === 'string' ? row['data'].length : 0));
  reader.checkDataLength(lengths.reduce((a, b) => a + b, 0));
  const nameOf = (row: unknown, index: number): string =>
    `node ${isRecord(row) && typeof row['path'] === 'string' ? JSON.stringify(row['path']) : index + 1} of the export`;
  const nodes = rows.map((row, index) =>
    inPart(
      () => nameOf(row, index),
      () => reader.nodeOf(checkedNode(row as NodeJson)),
    ),
  );
  const paths = new Set<string>();
  for (const { path } of nodes) {
    if (paths.has(path)) throw new ExportError(`the export has the node ${JSON.stringify(path)} twice`);
    paths.add(path);
  }
  // Sort parents first, since an edited file may be in any order.
  return nodes.toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

function checkedFormat(document: unknown): Record<string, unknown> {
  if (!isRecord(document) || document['corral'] === undefined)
    throw new ExportError('this is not an export of corral: the field "corral" with the format version is missing');
  const { corral } = document;
  if (corral === String(formatVersion))
    throw new ExportError(`the export has format "${corral}": write the number without quotes`);
  if (corral !== formatVersion)
    throw new ExportError(
      `the export has format ${JSON.stringify(corral)}, and this release reads only format ${formatVersion}`,
    );
  return document;
}

/** Returns the export's `nodes` list. Unknown top-level keys are allowed, for comments and YAML anchors. */
function rowsOf(document: Record<string, unknown>): unknown[] {
  const { nodes } = document;
  const keys = Object.keys(document);
  if (!Array.isArray(nodes))
    throw new ExportError(`the export has the keys ${JSON.stringify(keys)}, but no list "nodes"`);
  const last: unknown = nodes.at(-1);
  const following = keys.slice(keys.indexOf('nodes') + 1);
  for (const [key, { accepts }] of Object.entries(nodeChecks)) {
    // Earlier releases accept `sequence` as a custom key of the export.
    if (key === 'sequence') continue;
    const isMissing = key === 'path' || (isRecord(last) && !Object.hasOwn(last, key));
    if (following.includes(key) && isMissing && (key === 'data' || accepts(document[key])))
      throw new ExportError(`the key "${key}" of the export is outside any node: indent it, or prefix it with x-`);
  }
  return nodes;
}

const aclChecks = { scheme: kinds.text, id: kinds.text, perms: kinds.text };
const aclKeys = Object.keys(aclChecks);

/** Unknown fields are rejected, because a misspelled one would silently drop data. */
const nodeChecks: Readonly<Record<keyof NodeJson, OptionCheck>> = {
  path: kinds.text,
  type: kinds.oneOf('persistent', 'container', 'ttl'),
  ttl: kinds.count,
  data: kinds.either(kinds.text, kinds.just(null)),
  encoding: kinds.oneOf('utf8', 'base64'),
  acl: kinds.list,
  audience: kinds.text,
  ctime: kinds.text,
  sequence: {
    accepts: (value) => typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < 2 ** 31,
    expected: `a whole number from 0 to ${2 ** 31 - 1}`,
  },
};

function validateNode(node: NodeJson): void {
  checkOptions('a node', node, nodeChecks);
  const { type, ttl, data, encoding, acl, ctime } = node;
  if (/\p{Surrogate}/u.test(data ?? '')) throw new ExportError('"data" has a lone surrogate, which UTF-8 cannot store');
  const problem =
    (type === 'ttl') !== (ttl !== undefined)
      ? '"ttl" is required for the type ttl, and invalid for other types'
      : encoding === 'base64' && !isBase64(data ?? '')
        ? '"data" is not valid base64'
        : acl?.length === 0
          ? '"acl" is empty'
          : ctime !== undefined && Number.isNaN(Date.parse(ctime))
            ? '"ctime" is not a valid time'
            : undefined;
  if (problem !== undefined) throw new ExportError(problem);
  for (const rule of acl ?? []) {
    checkOptions('an access rule', rule, aclChecks);
    const missing = aclKeys.find((name) => !Object.hasOwn(rule, name));
    if (missing !== undefined) throw new ExportError(`an access rule has no "${missing}"`);
  }
}

/** Only the canonical form, with padding and without spare bits. */
const isBase64 = (text: string): boolean =>
  text.length % 4 === 0 && !/[^A-Za-z\d+/]/.test(text.replace(/(?:[AQgw]=|[AEIMQUYcgkosw048])=$/, ''));

async function read(text: string, { checkNodeCount }: Reader<unknown>): Promise<unknown> {
  const where = 'the export cannot be read';
  // A leading `//` comment counts as JSON, so that it gets a JSON error rather than a YAML one.
  const isJson = /^\s*[{/]/.test(text);
  // Check the node count before parsing, because parsing too many nodes would exhaust the heap.
  const pathKeys = isJson ? /"path"\s*:/g : /^ {0,4}(?:- )?(?:\{ ?)?path:/gm;
  for (let count = 1; pathKeys.test(text); count++) checkNodeCount?.(isJson ? 'export' : 'YAML export', count);
  if (isJson) return inPart(where, () => readJson(text));
  checkEndMarker(text);
  const { parseYaml } = await import('./yaml.ts');
  return inPart(where, () => parseYaml(text));
}

/** Parses an export as one JSON document, or as ndjson: a header line followed by one node per line. */
function readJson(text: string): unknown {
  if (!isObject(text.trimStart().split('\n', 1)[0])) return parseJson(text);
  const lines = [...text.split('\n').entries()].filter(([, line]) => line.trim() !== '');
  const [head, ...nodes] = lines.map(([index, line]) => inPart(`line ${index + 1}`, () => parseJson(line)));
  if (nodes.length === 0) return isRecord(head) && 'x-node-count' in head ? { nodes, ...head } : head;
  if (Object.hasOwn(head as object, 'nodes'))
    throw new ExportError(`line ${lines[1][0] + 1} follows a complete export; the file must hold only one`);
  return { ...(head as object), nodes };
}

function isObject(line: string): boolean {
  try {
    return typeof JSON.parse(line) === 'object';
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

function checkedNode(node: NodeJson): NodeJson {
  validateNode(node);
  const path = node.path === '/' ? '' : node.path;
  // Validate the path now, so that an import does not fail halfway.
  const problem =
    typeof path !== 'string'
      ? 'it must start with /, or be empty for the root of the export'
      : path === ''
        ? undefined
        : pathProblem(path);
  if (problem !== undefined) throw new ExportError(`invalid path: ${problem}`);
  return path === node.path ? node : { ...node, path };
}
