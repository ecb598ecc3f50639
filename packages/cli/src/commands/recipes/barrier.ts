import type { Command } from 'commander';
import { commandOf } from '../../lib/child.ts';
import type { Context } from '../../lib/context.ts';
import { endWith, runHeld, waitFor, whileConnected } from './run-while-held.ts';
import { positiveFor } from '../../lib/values.ts';
import { aborted, examples } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

interface EnterFlags {
  readonly parties: string;
  readonly wait?: string;
}

export function registerBarrier(program: Command, context: Context): void {
  const barrier = program.command('barrier').description('block processes at a barrier or double barrier');
  const simple = (name: 'raise' | 'lift', description: string): void => {
    barrier
      .command(name)
      .argument('<path>')
      .description(description)
      .action(async (path: string, _options: unknown, command: Command) => {
        const recipes = await import('@corral/recipes');
        await whileConnected(globalsOf(command), context, ({ client }) => recipes.barrier(client, path)[name]());
      });
  };
  simple('raise', 'set the barrier');
  simple('lift', 'remove the barrier, releasing all waiters');
  barrier
    .command('wait')
    .argument('<path>')
    .option('--wait <time>', 'exit with 124 if the barrier is still set after this time')
    .description('wait until the barrier is removed')
    .action(async (path: string, flags: { wait?: string }, command: Command) => {
      const recipes = await import('@corral/recipes');
      await whileConnected(globalsOf(command), context, ({ client }) =>
        waitFor(context, flags.wait, (signal) => recipes.barrier(client, path).wait({ signal })),
      );
    });
  barrier
    .command('enter')
    .argument('<path>')
    .argument('<command...>', 'after --')
    .requiredOption('--parties <n>', 'number of participants')
    .option('--wait <time>', 'exit with 124 if not all have entered within this time')
    .description('double barrier: run a command once all have entered, and exit once all have finished')
    .action((path: string, child: string[], flags: EnterFlags, command: Command) =>
      enter(path, child, flags, command, context),
    );
  examples(
    barrier,
    'barrier raise /ready',
    'barrier lift /ready',
    'barrier wait /ready --wait 5m',
    'barrier enter /phase --parties 3 -- ./step',
  );
}

/** Passing the signal to `leave` would lift its time limit on an outage. */
const unlessAborted = (leaving: Promise<void>, signal: AbortSignal): Promise<void> =>
  Promise.race([leaving, aborted(signal).then(() => signal.throwIfAborted())]);

async function enter(path: string, child: string[], flags: EnterFlags, command: Command, context: Context) {
  commandOf(child);
  const parties = positiveFor('--parties')(flags.parties);
  const { doubleBarrier } = await import('@corral/recipes');
  const code = await whileConnected(globalsOf(command), context, async ({ client }) => {
    const meeting = doubleBarrier(client, path, { parties });
    const entered = await waitFor(context, flags.wait, (signal) => meeting.enter({ signal }));
    const ended = await runHeld(child, { signal: entered.signal }, path, context);
    if (entered.signal.aborted) return ended;
    if (!context.interrupted().aborted)
      await waitFor(context, undefined, (signal) => unlessAborted(entered.leave(), signal));
    // A command that has handled the signal may have done its part, and exit code 0 says that all have.
    else if (ended === 0) await entered.leave();
    return ended;
  });
  endWith(code);
}
