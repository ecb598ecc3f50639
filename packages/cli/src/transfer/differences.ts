// Prints the differences between two subtrees, for `diff` and `snapshot diff`.

import { CodedError, ProblemsFound } from '../lib/exit-codes.ts';
import { aclEntryText } from '../nodes/acl-text.ts';
import type { Context } from '../lib/context.ts';
import type { Copied, CopiedNode } from '../nodes/subtree.ts';
import { dataDiff } from '../lib/data-diff.ts';
import { report } from '../lib/output.ts';
import { colorsFor, lines } from '../lib/verb.ts';
import type { Colors } from '../lib/verb.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import { compare } from './compare.ts';
import type { Difference } from './compare.ts';
import { isMissing, readTreeSource } from './tree-source.ts';
import type { TreeSource } from './tree-source.ts';

export interface DiffFlags {
  readonly acl?: boolean;
}

export async function showDifferences(
  a: TreeSource,
  b: TreeSource,
  flags: DiffFlags,
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  // A file comes first, because it may be refused. The first side tells which values to expect on the second.
  const isSwapped = a.kind === 'tree' && b.kind === 'file';
  const first = await readTreeSource(isSwapped ? b : a, globals, context);
  const smallValues = flags.acl === true ? undefined : smallValuesOf(first);
  const second = await readTreeSource(isSwapped ? a : b, globals, context, { smallValues });
  const [left, right] = isSwapped ? [second, first] : [first, second];
  if (isMissing(a, left) && isMissing(b, right))
    throw new CodedError('NoNode', `neither ${nameOf(a)} nor ${nameOf(b)} exists`);
  await reportDifferences(left, right, flags, globals, context);
}

/** A window of such values has at most 1 MiB. */
const smallValueBytes = 4096;

const smallValuesOf = ({ nodes }: Copied): Set<string> =>
  new Set(nodes.filter(({ data }) => (data?.length ?? 0) <= smallValueBytes).map(({ path }) => path));

/** With `detailed`, changed data is shown as a diff instead of two previews. */
export async function reportDifferences(
  left: Copied,
  right: Copied,
  { acl = false, detailed = false }: DiffFlags & { readonly detailed?: boolean },
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  const found = compare(left.nodes, right.nodes, { acls: acl });
  const rows = found.map(({ path, kind }) => ({ path: path === '' ? '/' : path, difference: words[kind] }));
  const colors = colorsFor(context.stdout, context, globals.color);
  const text = () => lines(found.flatMap((one) => describe(one, colors, detailed)));
  await report(context, globals.output, { value: rows, rows, text });
  if (found.length > 0) throw new ProblemsFound(found.length === 1 ? 'one difference' : `${found.length} differences`);
}

const nameOf = (source: TreeSource): string => (source.kind === 'file' ? `${source.file}#${source.top}` : source.path);

const words: Readonly<Record<Difference['kind'], string>> = {
  missing: 'only in a',
  extra: 'only in b',
  data: 'data',
  acl: 'acl',
  'acl unknown': 'acl: cannot tell',
};

function describe({ path, kind, source, target }: Difference, colors: Colors, detailed: boolean): string[] {
  const { red, green, bold } = colors;
  const shown = path === '' ? '/' : path;
  if (kind === 'missing') return [red(`- ${shown}  ${preview(source!)}`)];
  if (kind === 'extra') return [green(`+ ${shown}  ${preview(target!)}`)];
  if (kind === 'acl unknown')
    return [bold(`? ${shown}  cannot compare: digest hashes are masked without the admin permission`)];
  if (kind === 'data' && detailed)
    return [bold(`~ ${shown}`), ...dataDiff(source!.data, target!.data, colors).map((one) => `  ${one}`)];
  const of = kind === 'acl' ? rules : preview;
  return [bold(`~ ${shown}`), red(`  - ${of(source!)}`), green(`  + ${of(target!)}`)];
}

const rules = ({ acl }: CopiedNode): string => acl.map(aclEntryText).join(',');

const previewMax = 60;
function preview({ data }: CopiedNode): string {
  if (data === null) return '(no data)';
  const text = JSON.stringify(Buffer.from(data).toString());
  return text.length > previewMax ? `${text.slice(0, previewMax)}... (${data.length} bytes)` : text;
}
