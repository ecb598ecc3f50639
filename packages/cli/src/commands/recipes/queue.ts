import { posix } from 'node:path';
import type { Command } from 'commander';
import type { Message } from '@corral/recipes';
import { commandOf } from '../../lib/child.ts';
import type { Context } from '../../lib/context.ts';
import { endWith, runHeld, waitFor, whileConnected } from './run-while-held.ts';
import { withLargeItems } from './large-items.ts';
import { UsageError, hasCode } from '../../lib/exit-codes.ts';
import { dataJson, printJson, report } from '../../lib/output.ts';
import type { OutputFormat } from '../../lib/output.ts';
import { parseCount, parseDuration, readData } from '../../lib/values.ts';
import { examples, line, lines } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';

interface PutFlags {
  readonly priority?: string;
  readonly delay?: string;
  readonly key?: string;
}

interface TakeFlags {
  readonly wait?: string;
  readonly loop?: boolean;
  readonly retryDelay?: string;
  readonly stopTimeout: string;
}

/** Above this item size, first test that the server accepts the request: its jute.maxbuffer may be low. */
const safeBytes = 8192;

/** Returning a failed item takes a larger request than claiming it: it has a second name and the error. */
const spareBytes = 4096;

/** A codec that passes bytes through unchanged, so items enqueued as JSON are read as JSON text. */
const bytes = { encode: (value: Uint8Array) => value, decode: (value: Uint8Array) => value.slice() };

/** Valid UTF-8 as text; anything else in base64, marked by `encoding`. */
function shown(value: Uint8Array | null): { value: string; encoding?: 'base64' } {
  const { data, encoding } = dataJson({ data: value ?? new Uint8Array(), hasData: true });
  return { value: data ?? '', ...(encoding === 'base64' ? { encoding } : {}) };
}

async function open({ client }: Task, path: string) {
  const { queue } = await import('@corral/recipes');
  // An application may have created the queue with shards. Items that were put without them stay reachable.
  const isPlain = ((await client.exists(posix.join(path, 'items')))?.numChildren ?? 0) > 0;
  let shards = 0;
  while (!isPlain && (await client.exists(posix.join(path, `items-${shards}`))) !== null) shards++;
  return queue(client, path, { codec: bytes, shards: Math.max(1, shards) });
}

export function registerQueue(program: Command, context: Context): void {
  const queue = program.command('queue').description('a work queue with at-least-once delivery');
  registerPut(queue, context);
  registerTake(queue, context);
  registerPeek(queue, context);
  queue
    .command('size')
    .argument('<path>')
    .description('count the items, including those being processed')
    .action(async (path: string, _options: unknown, command: Command) => {
      const globals = globalsOf(command);
      const size = await whileConnected(globals, context, async (task) => (await open(task, path)).size());
      await report(context, globals.output, { value: { path, size }, text: () => `${size}\n` });
    });
  registerDeadLetters(queue, context);
  examples(
    queue,
    'queue put /jobs \'{"id":7}\' --priority 10',
    'queue take /jobs -- ./worker',
    'queue take /jobs --loop -- ./worker',
    'queue peek /jobs --count 5',
    'queue size /jobs',
    'queue dead /jobs',
    'queue revive /jobs _c_0b6f5f4e-100-0000000000000-0000000007',
    'queue revive /jobs --all',
  );
}

function registerDeadLetters(queue: Command, context: Context): void {
  queue
    .command('dead')
    .argument('<path>')
    .description('list the dead letters, items that failed too often, with their last errors')
    .action(async (path: string, _options: unknown, command: Command) => {
      const globals = globalsOf(command);
      const found = await whileConnected(globals, context, async (task) => (await open(task, path)).deadLetters());
      const rows = found.map((item) => ({ ...item, ...shown(item.value) }));
      const row = ({ name, attempts, value, error }: (typeof rows)[number]): string =>
        `${name}  ${attempts} attempts  ${value}${error === undefined ? '' : `  (${error})`}`;
      await report(context, globals.output, { value: rows, rows, text: () => lines(rows.map(row)) });
    });
  queue
    .command('revive')
    .argument('<path>')
    .argument('[name]', 'the name of the item, as `queue dead` shows it')
    .option('--all', 'retry all dead letters')
    .description('retry a dead letter: move it back into the queue')
    .action(async (path: string, name: string | undefined, { all = false }: { all?: boolean }, command: Command) => {
      if (all === (name !== undefined)) throw new UsageError('give either the name of a dead letter or --all');
      await withLargeItems(globalsOf(command), context, { path }, async (task) => {
        const items = await open(task, path);
        if (name !== undefined) return items.revive(name);
        if ((await items.reviveAll()) === 0) context.stderr.write(line(`${path} has no dead letters`));
      });
    });
}

const parseDelay = (text: string): number => (/^0(ms|s)?$/.test(text) ? 0 : parseDuration(text));

function parsePriority(text: string): number {
  const priority = parseCount(text);
  if (priority <= 999) return priority;
  throw new UsageError(`--priority must be 0 to 999, not ${text}`);
}

function registerPut(queue: Command, context: Context): void {
  queue
    .command('put')
    .argument('<path>')
    .argument('<item>', 'the text, - for standard input, @file for a file, @@x for @x')
    .option('--priority <n>', 'priority from 0 to 999; items with smaller numbers are taken first')
    .option('--delay <time>', 'delay delivery by this time')
    .option('--key <text>', 'deduplication key: do nothing if an item with this key is queued')
    .description('add an item')
    .action(async (path: string, item: string, flags: PutFlags, command: Command) => {
      const globals = globalsOf(command);
      const options = {
        ...(flags.priority === undefined ? {} : { priority: parsePriority(flags.priority) }),
        ...(flags.delay === undefined ? {} : { delay: parseDuration(flags.delay) }),
        ...(flags.key === undefined ? {} : { key: flags.key }),
      };
      const value = Buffer.from(await readData(item, context));
      const added = await withLargeItems(globals, context, { path, safeBytes }, async (task) =>
        (await open(task, path)).put(value, options),
      );
      if (globals.output !== 'text') await printJson(context, globals.output, { path, added });
      else if (!added) context.stderr.write(`an item with the key ${flags.key ?? ''} is already queued\n`);
    });
}

function registerTake(queue: Command, context: Context): void {
  queue
    .command('take')
    .argument('<path>')
    .argument('[command...]', 'the command to run, after --; it gets the item on standard input')
    .option('--wait <time>', 'exit with 124 if no item arrives within this time')
    .option('--loop', 'keep taking items until interrupted')
    .option(
      '--retry-delay <time>',
      'delay before a failed item is redelivered; doubles with each attempt (default: 1s)',
    )
    .option('--stop-timeout <time>', 'time that a running command has to finish after SIGTERM', '25s')
    .description('take an item; it is acknowledged if the command exits with 0, and redelivered otherwise')
    .action(async (path: string, child: string[], flags: TakeFlags, command: Command) => {
      if (child.length > 0) commandOf(child);
      const drainMs = parseDelay(flags.stopTimeout);
      const code = await withLargeItems(globalsOf(command), context, { path, spareBytes }, (task) =>
        take(task, path, { ...flags, child, drainMs, output: globalsOf(command).output }, context),
      );
      endWith(code);
    });
}

function registerPeek(queue: Command, context: Context): void {
  queue
    .command('peek')
    .argument('<path>')
    .option('--count <n>', 'number of items', '10')
    .description('show the next items without taking them')
    .action(async (path: string, flags: { count: string }, command: Command) => {
      const globals = globalsOf(command);
      const limit = parseCount(flags.count);
      const found = await whileConnected(globals, context, async (task) => (await open(task, path)).peek({ limit }));
      const rows = found.map((item) => ({ ...item, ...shown(item.value), due: item.due?.toISOString() ?? null }));
      const state = ({ taken, due, attempts }: (typeof rows)[number]): string =>
        taken ? 'in work' : due === null ? (attempts === 0 ? 'waits' : `waits, attempt ${attempts + 1}`) : `due ${due}`;
      const text = () =>
        lines(rows.map((item) => `${String(item.priority).padStart(3)}  ${state(item)}  ${item.value}`));
      await report(context, globals.output, { value: rows, rows, text });
    });
}

interface Taking extends TakeFlags {
  readonly child: readonly string[];
  readonly drainMs: number;
  readonly output: OutputFormat;
}

async function take(task: Task, path: string, taking: Taking, context: Context): Promise<number> {
  const retryDelay = taking.retryDelay === undefined ? undefined : parseDelay(taking.retryDelay);
  const items = await open(task, path);
  const interrupted = context.interrupted();
  // A consumer passes over an item that is too large for its client, but `withLargeItems` can raise that limit.
  const tooLarge = new AbortController();
  const onError = (error: unknown): void => {
    if (!hasCode(error, 'TooLarge')) throw error;
    tooLarge.abort(error);
  };
  const work = async (stop: AbortSignal): Promise<number> => {
    const signal = AbortSignal.any([stop, tooLarge.signal]);
    // `--wait` must not limit a running command, and `runHeld` applies `--stop-timeout`.
    for await (const message of items.consume({ drain: signal, stopTimeout: Infinity, retryDelay, onError })) {
      const code = await deliver(message, path, taking, context);
      try {
        if (code === 0) await message.ack();
        else if (!message.signal.aborted) {
          await (interrupted.aborted ? message.release() : message.fail(`${taking.child[0]} exited with code ${code}`));
        }
      } catch (error) {
        // With --loop, carry on if this consumer lost its claim on the item in an outage: the queue will redeliver it.
        if (taking.loop !== true || !message.signal.aborted) throw error;
        context.stderr.write(line(`lost the claim on an item, which will be redelivered: ${(error as Error).message}`));
      }
      if (taking.loop !== true) return code;
    }
    // `consume` ends without an error on abort, but a timeout must still fail the command.
    signal.throwIfAborted();
    return 0;
  };
  return waitFor(context, taking.wait, work);
}

/** Passes a queue item to the user's command. With no command, prints the item and flushes stdout before the ack. */
async function deliver(
  { value: item, attempts, signal }: Message<Uint8Array>,
  path: string,
  { child, drainMs, output }: Taking,
  context: Context,
): Promise<number> {
  if (child.length > 0) return runHeld(child, { signal, input: item, drainMs }, path, context);
  const { value, encoding } = shown(item);
  if (output !== 'text') await printJson(context, output, { value, ...(encoding && { encoding }), attempts });
  else context.stdout.write(encoding === undefined && !value.endsWith('\n') ? Buffer.from(`${value}\n`) : item);
  await context.written?.();
  return 0;
}
