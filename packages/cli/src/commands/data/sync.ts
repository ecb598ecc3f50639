import { ZkError } from '@corral/client';
import type { StreamEvent } from '@corral/client';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { UsageError, advising } from '../../lib/exit-codes.ts';
import { writable } from '../../nodes/masked-acl.ts';
import { addAclOptions, overwritten } from '../../transfer/acl-options.ts';
import type { AclFlags } from '../../transfer/acl-options.ts';
import { announcePlan } from '../../transfer/check-plan.ts';
import type { PlanFlags } from '../../transfer/check-plan.ts';
import { planCopy } from '../../transfer/copy.ts';
import { addCounterOptions } from '../../transfer/counter-options.ts';
import { writePlan } from '../../transfer/write-plan.ts';
import { refuseNested } from '../../transfer/nested.ts';
import { atTree, globalsAt, parseTreeSource, treeSourceHelp, readTreeSource } from '../../transfer/tree-source.ts';
import type { TreeSource } from '../../transfer/tree-source.ts';
import { printJson } from '../../lib/output.ts';
import { pause } from '../../lib/time.ts';
import { confirmed, counted, examples, line } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';

interface SyncFlags extends PlanFlags, AclFlags {
  readonly watch?: boolean;
  readonly keep?: boolean;
  readonly counters: boolean;
  /** True in the pass that ends --watch, which must see every committed write. */
  readonly isLast?: boolean;
}

type Tree = TreeSource & { readonly kind: 'tree' };

export function registerSync(program: Command, context: Context): void {
  const command = program
    .command('sync')
    .argument('<from>', treeSourceHelp)
    .argument('<to>', 'a path, host:port/path, or zk://host/path')
    .option('--keep', 'keep nodes that are not in <from>')
    .option('-n, --dry-run', 'print the number of changes without making them')
    .option('--watch', 'keep synchronizing until interrupted, and then make a last pass')
    .description('mirror one subtree to another')
    .action(async (from: string, to: string, flags: SyncFlags, command: Command) => {
      const globals = globalsOf(command);
      const [source, target] = [parseTreeSource(from), parseTreeSource(to)];
      if (target.kind === 'file') throw advising(new UsageError(`${to} is a file: use corral export`), 'export');
      if (flags.watch === true) {
        if (source.kind === 'file') throw new UsageError(`${from} is a file: it cannot be watched`);
        await follow(source, target, flags, globals, context);
      } else await once(source, target, flags, globals, context);
    });
  examples(
    addCounterOptions(addAclOptions(command)),
    'sync /config /config-copy',
    'sync zk1:2181/app zk2:2181/app --watch',
    'sync backup.json /app -n',
    'sync snapshot.1f#/app /app',
  );
}

async function once(source: TreeSource, target: Tree, flags: SyncFlags, globals: GlobalOptions, context: Context) {
  if (source.kind === 'tree') await refuseNested(source, target, globals);
  const reading = { complete: flags.keep !== true, latest: flags.isLast === true };
  const { nodes: found } = await readTreeSource(source, globals, context, reading);
  const top = source.kind === 'file' ? source.top : source.path;
  const wanted = flags.acl === false ? writable(found, top, { acl: false }) : found;
  if (wanted.length === 0) throw new UsageError('there is nothing to sync: the source is empty or does not exist');
  await atTree(target, globals, 'one command', async (task) => {
    const { counters, allowOtherReaders } = flags;
    const copy = { nodes: wanted, to: target.path, existing: overwritten(flags), counters, allowOtherReaders };
    const { plan, changes } = await planCopy(task, { ...copy, prunes: flags.keep !== true }, top);
    const checked = await announcePlan(task, plan, context, flags);
    if (flags.dryRun === true) return printCount(changes.length, globals, context);
    const extra = changes.filter(({ op }) => op === 'delete').length;
    const question = `Delete ${extra} nodes of ${target.path}`;
    if (extra > 1 && !(await confirmed(context, globalsAt(target, globals), question))) return;
    await writePlan(task, checked, context);
    await printCount(changes.length, globals, context);
  });
}

async function printCount(changes: number, { output }: GlobalOptions, context: Context): Promise<void> {
  if (output !== 'text') await printJson(context, output, { changes });
  else context.stderr.write(line(counted(changes, 'change')));
}

/** Delay after an event, so that one pass covers a burst of changes. */
const settleMs = 200;
/** Backoff between attempts during an outage. */
const retryMs = 2000;
/** A change of an ACL has no event, so --acl also makes a pass at this interval. */
const aclPollMs = 30_000;

/** Logs and retries connection errors until interrupted, so that --watch survives an outage of either side. */
async function withRetry(work: () => Promise<void>, signal: AbortSignal, context: Context): Promise<void> {
  do {
    try {
      return await work();
    } catch (error) {
      if (!ZkError.is(error) || !error.retryable) throw error;
      if (!signal.aborted) context.stderr.write(line(`${error.message}; trying again`));
    }
    await pause(retryMs, signal);
  } while (!signal.aborted);
}

/** Logs the events, and runs one pass for all that have arrived since the last one began. A signal ends the events. */
async function passPerBurst(
  events: AsyncIterable<StreamEvent>,
  pass: () => Promise<void>,
  pollMs: number | undefined,
  signal: AbortSignal,
  context: Context,
): Promise<void> {
  let unhandled = 0;
  let wake = (): void => undefined;
  const ended = new AbortController();
  const askForPass = (): void => {
    unhandled++;
    wake();
  };
  const polling = pollMs === undefined ? undefined : setInterval(askForPass, pollMs).unref();
  const listen = async (): Promise<void> => {
    for await (const { type, path } of events) {
      context.stderr.write(line(`${type} ${path}`));
      askForPass();
    }
  };
  const end = (): void => {
    clearInterval(polling);
    ended.abort();
    wake();
  };
  const listening = listen();
  listening.then(end, end);
  while (!ended.signal.aborted) {
    if (unhandled === 0) {
      await new Promise<void>((resolve) => (wake = resolve));
      continue;
    }
    await pause(settleMs, signal);
    unhandled = 0;
    if (!signal.aborted) await withRetry(pass, signal, context);
  }
  await listening;
}

/** Each pass is a full comparison, so changes made during a disconnect are not missed. */
async function follow(source: Tree, target: Tree, flags: SyncFlags, globals: GlobalOptions, context: Context) {
  // Deletions are confirmed once, up front, instead of in every pass.
  const question = `Make ${target.path} follow ${source.path}, deletions included`;
  if (!(await confirmed(context, globalsAt(target, globals), question))) return;
  const signal = context.interrupted();
  const pass = (): Promise<void> => once(source, target, flags, { ...globals, yes: true }, context);
  try {
    await atTree(source, globals, 'until interrupted', async ({ client }) => {
      const events = client.watch(source.path, { recursive: true, signal });
      await events.ready;
      await pass();
      await passPerBurst(events, pass, flags.acl === true ? aclPollMs : undefined, signal, context);
    });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  // Events may still be on their way, and a change of an ACL has none.
  await once(source, target, { ...flags, isLast: true }, { ...globals, yes: true }, context).catch((cause: unknown) => {
    throw new Error(`the last pass failed, so ${target.path} may lack changes: ${(cause as Error).message}`, { cause });
  });
}
