import { Option } from 'commander';
import type { Command } from 'commander';
import { readTime } from '@corral/history';
import type { Context } from '../../lib/context.ts';
import { isEphemeral } from '../../nodes/node-kind.ts';
import { printJson, report, statJson } from '../../lib/output.ts';
import { scan } from '../../nodes/walk.ts';
import type { WalkedNode } from '../../nodes/walk.ts';
import { parseBytes, parseCount, parseDuration, parsePastTime } from '../../lib/values.ts';
import { examples, line } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import { warn } from '../../lib/user-input.ts';

interface FindFlags {
  readonly name?: string;
  readonly type?: string;
  readonly larger?: string;
  readonly children?: string;
  readonly newer?: string;
  readonly older?: string;
  readonly depth?: string;
}

const typeOf = ({ stat }: WalkedNode) => (isEphemeral(stat) ? 'ephemeral' : 'persistent');
type Test = (node: WalkedNode) => boolean;

export function registerFind(program: Command, context: Context): void {
  const command = program
    .command('find')
    .argument('[path]', 'root of the subtree', '/')
    .option('--name <pattern>', 'node name, with the wildcards * and ?')
    .addOption(new Option('--type <kind>', 'kind of node').choices(['persistent', 'ephemeral']))
    .option('--larger <size>', 'only nodes with at least this much data: 100, 64k, 1M')
    .option('--children <n>', 'only nodes with at least n children')
    .option('--newer <time>', 'only nodes changed within this time: 5m, 2h, or since a timestamp')
    .option('--older <time>', 'only nodes not changed within this time: 5m, 2h, or since a timestamp')
    .option('--depth <n>', 'maximum depth')
    .description('find nodes by name, kind, size or age')
    .action(async (path: string, flags: FindFlags, command: Command) => {
      const { output, ...globals } = globalsOf(command);
      const tests = testsOf(flags, context);
      const maxDepth = flags.depth === undefined ? Infinity : parseCount(flags.depth);
      const rows: object[] = [];
      await withClient(globals, 'one command', (task) =>
        scan(context, task, path, maxDepth, async (node, hideProgress) => {
          if (!tests.every((test) => test(node))) return;
          const row = { path: node.path, type: typeOf(node), ...statJson(node.stat) };
          if (context.stdout.isTTY === true) hideProgress();
          if (output === 'text') context.stdout.write(line(node.path));
          else if (output === 'ndjson') await printJson(context, output, row);
          else rows.push(row);
        }),
      );
      if (output !== 'text' && output !== 'ndjson')
        await report(context, output, { value: rows, rows, text: () => '' });
    });
  examples(command, "find / --name 'lock-*' --type ephemeral", 'find / --larger 64k', 'find / --children 10000');
}

function testsOf({ name, type, larger, children, newer, older }: FindFlags, context: Context): Test[] {
  const tests: Test[] = [];
  if (name !== undefined) {
    const pattern = globPattern(name);
    tests.push(({ path }) => pattern.test(path.slice(path.lastIndexOf('/') + 1)));
  }
  if (type !== undefined) tests.push((node) => typeOf(node) === type);
  if (larger !== undefined) {
    const bytes = parseBytes(larger);
    tests.push(({ stat }) => stat.dataLength >= bytes);
  }
  if (children !== undefined) {
    const count = parseCount(children);
    tests.push(({ stat }) => stat.numChildren >= count);
  }
  if (newer !== undefined) {
    const since = timeOf(newer, context);
    tests.push(({ stat }) => stat.mtime.getTime() >= since);
  }
  if (older !== undefined) {
    const until = timeOf(older, context);
    tests.push(({ stat }) => stat.mtime.getTime() < until);
  }
  return tests;
}

/** A bare number that is no Unix time is an age in milliseconds, like every duration. */
function timeOf(text: string, context: Context): number {
  const now = Date.now();
  if (!/^[\d.]+$/.test(text) || typeof readTime(text, now) === 'number') return parsePastTime(text, now);
  const age = parseDuration(text);
  warn(context, `${text} has no unit, so it means ${text}ms; write ${text}m for minutes or ${text}d for days`);
  return now - age;
}

function globPattern(glob: string): RegExp {
  const source = glob
    .replace(/[.+^${}()|[\]\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.');
  return new RegExp(`^${source}$`, 's');
}
