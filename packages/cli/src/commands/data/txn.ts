import type { Command } from 'commander';
import type { CreateMode, Multi } from '@corral/client';
import { trim } from '@corral/protocol';
import { afterTokens, tokens } from '@corral/shell';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import type { Write } from '../../nodes/write.ts';
import { report } from '../../lib/output.ts';
import { checkMultiSize, plainWrite } from '../../nodes/request-size.ts';
import { warn } from '../../lib/user-input.ts';
import { parseVersion, readCommented } from '../../lib/values.ts';
import { examples, lines } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';

export function registerTxn(program: Command, context: Context): void {
  const command = program
    .command('txn')
    .argument('[file]', 'one operation per line; - for standard input', '-')
    .description('run several writes as one atomic transaction (multi)')
    .addHelpText(
      'after',
      '\nOperations:\n  check  <path> <version>\n  create <path> [data] [persistent|ephemeral|container|...]\n' +
        '  set    <path> <data> [version]\n  delete <path> [version]\n',
    )
    .action(async (file: string, _options: unknown, command: Command) => {
      const globals = globalsOf(command);
      const operations = await readCommented(file, context, parse, (all) => all.flatMap(({ text }) => wordsOf(text)));
      for (const { text } of operations) {
        const words = tokens(text);
        if (words[0] === 'set' && words.length === 2) warn(context, `"${text}" has no data, so it empties the node`);
      }
      const done = await withClient(globals, 'one command', async ({ client, call }) => {
        const multi = client.multi();
        for (const operation of operations) operation.add(multi);
        await checkMultiSize({ client, call }, operations.map(writeOfSameSize));
        await multi.commit(call);
        return operations.map(({ text }) => ({ done: text }));
      });
      await report(context, globals.output, {
        value: done,
        rows: done,
        text: () => lines(done.map((one) => `ok ${one.done}`)),
      });
    });
  examples(command, 'txn changes.txt', String.raw`txn <<< $'check /lock 0\nset /config on'`);
}

interface Operation {
  readonly text: string;
  readonly add: (multi: Multi) => void;
}

function writeOfSameSize({ text }: Operation): Write {
  const [verb, path, data = ''] = tokens(text);
  return plainWrite(verb === 'create' ? 'create' : verb === 'set' ? 'setData' : 'delete', path, data);
}

/** Parses one operation per line. Lines that are empty or begin with # are skipped. */
function parse(text: string): Operation[] {
  const written = text.split('\n').map(trim);
  const found = written.filter((line) => line !== '' && !line.startsWith('#'));
  if (found.length === 0)
    throw new UsageError('the transaction is empty: expected one check, create, set or delete per line');
  return found.map((line) => ({ text: line, add: operation(line) }));
}

function operation(line: string): (multi: Multi) => void {
  const [verb, path, ...rest] = tokens(line);
  const version = (at: number) => parseVersion(rest[at] ?? 'any');
  const known: Readonly<Record<string, () => (multi: Multi) => void>> = {
    check: () => (multi) => void multi.check(path, version(0)),
    create: () => (multi) =>
      void multi.create(path, rest[0] ?? '', {
        mode: (rest[1] ?? 'persistent') as Exclude<CreateMode, 'ttl' | 'sequentialTtl'>,
      }),
    set: () => (multi) => void multi.set(path, rest[0] ?? '', { version: version(1) }),
    delete: () => (multi) => void multi.delete(path, { version: version(0) }),
  };
  if (path === undefined || !Object.hasOwn(known, verb)) {
    throw new UsageError(`"${line}" is not an operation: check, create, set or delete, then a path`);
  }
  const problem = wordsProblem(line, verb);
  if (problem !== undefined) throw new UsageError(`"${line}" is not an operation: ${problem}`);
  return known[verb]();
}

const wordsMax = (verb: string): number => (verb === 'set' || verb === 'create' ? 4 : 3);

/** The words of an operation, without the comment that may follow them. */
function wordsOf(line: string): string[] {
  const words = tokens(line);
  return words.slice(0, wordsMax(words[0]));
}

/** Rejects stray quotes and extra words, which zkCli's tokenizer would drop silently along with part of the data. */
function wordsProblem(line: string, verb: string): string | undefined {
  const unread = afterTokens(line, wordsMax(verb));
  if (unread === '' || unread.startsWith('#')) return undefined;
  return `unexpected ${unread}; put data with spaces in one pair of quotes`;
}
