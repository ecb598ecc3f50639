import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { kindText } from '../../nodes/node-kind.ts';
import { report, statJson } from '../../lib/output.ts';
import { walk } from '../../nodes/walk.ts';
import type { WalkedNode } from '../../nodes/walk.ts';
import { parseCount } from '../../lib/values.ts';
import { byteText, colorsFor, examples, lines } from '../../lib/verb.ts';
import type { Colors } from '../../lib/verb.ts';
import { addAtOptions, withTree } from '../history/options.ts';
import { globalsOf } from '../../connection/with-client.ts';

interface TreeFlags {
  readonly depth?: string;
  readonly stat?: boolean;
}

export function registerTree(program: Command, context: Context): void {
  const command = program
    .command('tree')
    .argument('[path]', 'root of the subtree', '/')
    .option('--depth <n>', 'levels to show')
    .option('--stat', 'show size, version and kind of every node')
    .description('draw a subtree')
    .action(async (path: string, flags: TreeFlags, command: Command) => {
      const globals = globalsOf(command);
      const maxDepth = flags.depth === undefined ? Infinity : parseCount(flags.depth);
      const denied = new Set<string>();
      const nodes: WalkedNode[] = [];
      await withTree(command, context, { path, depth: maxDepth }, async ({ client, call }) => {
        const options = { maxDepth, onDenied: (hidden: string) => void denied.add(hidden) };
        for await (const node of walk(client, path, call, options)) nodes.push(node);
      });
      const drawn = new Set(nodes.map((node) => node.path));
      context.stderr.write(
        lines([...denied].filter((one) => !drawn.has(one)).map((one) => `not allowed to list ${one}`)),
      );
      const rows = nodes.map(({ path: found, depth, stat }) => ({ path: found, depth, ...statJson(stat) }));
      const colors = colorsFor(context.stdout, context, globals.color);
      const text = () => lines(draw(nodes, { ...flags, maxDepth, denied, colors }));
      await report(context, globals.output, { value: { path, nodes: rows }, rows, text });
    });
  examples(addAtOptions(command), 'tree /', 'tree /kafka --depth 2 --stat', 'tree / -o json', 'tree /app --at 0x1f');
}

interface DrawOptions {
  readonly stat?: boolean;
  readonly maxDepth: number;
  readonly denied: ReadonlySet<string>;
  readonly colors: Colors;
}

/** Draws a subtree as lines of text. `nodes` must be in pre-order, as `walk` yields them. */
function draw(nodes: readonly WalkedNode[], style: DrawOptions): string[] {
  const more = hasNextSibling(nodes);
  // For every depth, the vertical lines of the ancestors.
  const stems = ['', ''];
  const rows = nodes.map((node, at) => {
    if (node.depth > 0) stems[node.depth + 1] = stems[node.depth] + (more[at] ? '│  ' : '   ');
    const branch = node.depth === 0 ? '' : more[at] ? '├─ ' : '└─ ';
    const name = node.depth === 0 ? node.path : node.path.slice(node.path.lastIndexOf('/') + 1);
    return { lead: `${stems[node.depth]}${branch}`, name, facts: factsOf(node, style) };
  });
  const width = rows.reduce((max, { lead, name }) => Math.max(max, lead.length + name.length), 0);
  const { dim, cyan } = style.colors;
  return rows.map(({ lead, name, facts }) => {
    const gap = facts === '' ? '' : ' '.repeat(width - lead.length - name.length + 2);
    return `${dim(lead)}${cyan(name)}${gap}${dim(facts)}`;
  });
}

function hasNextSibling(nodes: readonly WalkedNode[]): boolean[] {
  const more = nodes.map(() => false);
  // The indexes of the previous node and its ancestors, by depth.
  const branch: number[] = [];
  for (const [at, { depth }] of nodes.entries()) {
    if (depth < branch.length) more[branch[depth]] = true;
    branch.length = depth;
    branch.push(at);
  }
  return more;
}

function factsOf({ path, depth, stat }: WalkedNode, { stat: all, maxDepth, denied }: DrawOptions): string {
  const facts: string[] = [];
  const hidden = depth >= maxDepth && stat.numChildren > 0;
  if (hidden) facts.push(`${stat.numChildren} below ▸`);
  if (all === true) {
    if (!hidden && stat.numChildren > 0) facts.push(`${stat.numChildren} below`);
    facts.push(byteText(stat.dataLength), `v${stat.version}`);
    const kind = kindText(stat);
    if (kind !== '') facts.push(kind);
  }
  if (denied.has(path)) facts.push('not allowed to list');
  return facts.join('  ');
}
