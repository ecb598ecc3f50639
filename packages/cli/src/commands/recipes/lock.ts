import { shellQuote } from '@corral/text';
import type { Command } from 'commander';
import { commandOf } from '../../lib/child.ts';
import type { Context } from '../../lib/context.ts';
import { listContenders, longOption, throwWithFlags } from './contenders.ts';
import type { ListFlags } from './contenders.ts';
import { endWith, runHeld, waitFor, whileConnected } from './run-while-held.ts';
import { CodedError, advising } from '../../lib/exit-codes.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

interface LockFlags extends ListFlags {
  readonly now?: boolean;
  readonly wait?: string;
  readonly kazoo?: boolean;
}

export function registerLock(program: Command, context: Context): void {
  const command = program
    .command('lock')
    .argument('<path>')
    .argument('[command...]', 'after --')
    .option('--now', 'do not wait: exit with 6 if the lock is held')
    .option('--wait <time>', 'exit with 124 if not acquired within this time: 10s, 2m')
    .option('--list', 'list the holder and the waiters')
    .addOption(longOption())
    .option('--kazoo', 'share the lock with kazoo instead of Curator')
    .description('run a command while holding a lock')
    .action(async (path: string, child: string[], flags: LockFlags, command: Command) => {
      const globals = globalsOf(command);
      if (flags.list !== true) commandOf(child, ', or --list to see who has it');
      const { lock } = await import('@corral/recipes');
      const code = await whileConnected(globals, context, async ({ client }) => {
        const mutex = lock(client, path, flags.kazoo === true ? { names: 'kazoo' } : {});
        if (flags.list === true) {
          const contenders = await mutex.contenders();
          const stateAt = (place: number): string => (place === 0 ? 'holds' : 'waits');
          await listContenders({ client, path, contenders, stateAt }, flags, globals.output, context);
          return 0;
        }
        const held =
          flags.now === true
            ? await mutex.tryAcquire()
            : await waitFor(context, flags.wait, (signal) => mutex.acquire({ signal }));
        if (held === null)
          throw advising(
            new CodedError(
              'NodeExists',
              `the lock ${path} is taken; corral lock ${shellQuote(path)} --list shows by whom`,
            ),
            'lock',
          );
        try {
          return await runHeld(child, held, path, context);
        } finally {
          if (!held.signal.aborted) await held.release();
        }
      }).catch(throwWithFlags);
      endWith(code);
    });
  examples(
    command,
    'lock /locks/backup -- ./backup.sh',
    'lock /locks/deploy --now -- make deploy',
    'lock /locks/deploy --list',
  );
  command.addHelpText(
    'after',
    '\nThe command gets its fencing token in CORRAL_TOKEN, and is terminated if the\nlock is lost. corral exits with its exit code.',
  );
}
