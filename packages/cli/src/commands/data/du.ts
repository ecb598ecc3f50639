import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { below, absolutePath } from '../../nodes/subtree.ts';
import { atTree, parseTreeSource, treeSourceHelp, readTreeSource } from '../../transfer/tree-source.ts';
import type { TreeSource } from '../../transfer/tree-source.ts';
import { report } from '../../lib/output.ts';
import { walk } from '../../nodes/walk.ts';
import { tableText } from '../../lib/text-table.ts';
import { parseCount } from '../../lib/values.ts';
import { byteText, examples, line } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions, Task } from '../../connection/with-client.ts';

interface Share {
  readonly path: string;
  bytes: number;
  nodes: number;
}

export function registerDu(program: Command, context: Context): void {
  const command = program
    .command('du')
    .argument('[path]', treeSourceHelp, '/')
    .option('--depth <n>', 'levels to show', '1')
    .option('--top <n>', 'show only the n largest subtrees')
    .description('show data size and node count per subtree, largest first')
    .action(async (path: string, flags: { depth: string; top?: string }, command: Command) => {
      const globals = globalsOf(command);
      const depth = parseCount(flags.depth);
      const location = parseTreeSource(path);
      const shares =
        location.kind === 'file'
          ? await sharesOf(measured(location, globals, context), location.top, depth)
          : await atTree(location, globals, 'one command', (task) =>
              sharesOf(walked(task, location.path, context), location.path, depth),
            );
      const sorted = shares.toSorted((a, b) => b.bytes - a.bytes || b.nodes - a.nodes);
      const rows = sorted.slice(0, flags.top === undefined ? undefined : parseCount(flags.top));
      const cells = rows.map((share) => [byteText(share.bytes), String(share.nodes), share.path]);
      await report(context, globals.output, {
        value: rows,
        rows,
        text: () => tableText([['BYTES', 'NODES', 'PATH'], ...cells]),
      });
    });
  examples(command, 'du /', 'du /services --depth 2 --top 10', 'du / -o json', 'du snapshot.1f --depth 2');
}

interface Measured {
  /** The node's path relative to the subtree root, whose own path is ''. */
  readonly path: string;
  readonly bytes: number;
}

async function* measured(location: TreeSource, globals: GlobalOptions, context: Context): AsyncGenerator<Measured> {
  const copied = await readTreeSource(location, globals, context);
  for (const { path, data } of copied.nodes) yield { path, bytes: data?.length ?? 0 };
}

async function* walked({ client, call }: Task, top: string, context: Context): AsyncGenerator<Measured> {
  const onDenied = (path: string): void => void context.stderr.write(line(`not allowed to list ${path}`));
  for await (const { path, stat } of walk(client, top, call, { onDenied }))
    yield { path: below(top, path), bytes: stat.dataLength };
}

/** Adds each node to the totals of its ancestors down to `depth`. */
async function sharesOf(nodes: AsyncIterable<Measured>, top: string, depth: number): Promise<Share[]> {
  const shares = new Map<string, Share>();
  for await (const { path, bytes } of nodes) {
    let ancestor = '';
    for (const name of path.split('/', Math.min(depth, path.length) + 1)) {
      if (name !== '') ancestor += `/${name}`;
      const shown = absolutePath(top, ancestor);
      const share = shares.get(shown) ?? { path: shown, bytes: 0, nodes: 0 };
      shares.set(shown, share);
      share.bytes += bytes;
      share.nodes += 1;
    }
  }
  return [...shares.values()];
}
