import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { colorsFor, examples, lines } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';

const sheets: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  data: [
    ['see the shape of the tree', 'corral tree / --depth 2 --stat'],
    ['read, update with a version check, delete', 'corral get /a; corral set /a new --version 3; corral rm /a'],
    ['from a file, from standard input', 'corral set /a @file; echo x | corral set /a -'],
    ['several writes in one transaction', "printf 'check /lock 0\\nset /a on\\n' | corral txn"],
    ['see who changed a node, and revert it', 'corral history /a --since 1h; corral undo 0x1f; corral restore /a'],
    ['find nodes by size, age or content', 'corral find / --larger 64k --older 24h; corral grep -i host /'],
  ],
  move: [
    ['back up and restore', 'corral export /app -f app.json; corral import app.json /app --on-conflict overwrite'],
    [
      'compare and copy between clusters',
      'corral diff zk1:2181/app zk2:2181/app; corral sync zk1:2181/app zk2:2181/app',
    ],
  ],
  observe: [
    ['check health', 'corral doctor; corral cluster status; corral top'],
    ['every change as it happens', 'corral watch -R / -o ndjson'],
    ['do something on every change', 'corral watch /config --exec ./reload.sh'],
    ['list sessions, watches and ephemeral nodes', 'corral sessions; corral watchers; corral ephemerals'],
    ['show how the last write to a node was committed', 'corral trace /a'],
  ],
  coordinate: [
    ['mutual exclusion', 'corral lock /locks/backup -- ./backup.sh'],
    ['at most three at a time', 'corral semaphore /limits/db -n 3 -- ./query'],
    ['leader election', 'corral elect /leader/cron -- ./scheduler'],
    ['a queue of jobs', 'corral queue put /jobs text; corral queue take /jobs --loop -- ./worker'],
  ],
  access: [
    ['show and change an ACL', 'corral acl get /a; corral acl add /a world:anyone:r'],
    ['authenticate', 'corral get /a --auth digest:user:password'],
    ['save a connection', 'corral context add prod zk1,zk2,zk3; corral context use prod'],
  ],
};

export function registerCheat(program: Command, context: Context): void {
  const command = program
    .command('cheat')
    .argument('[topic]', Object.keys(sheets).join(', '))
    .description('print a cheat sheet of common commands')
    .action((topic: string | undefined, _options: unknown, own: Command) => {
      if (topic !== undefined && !Object.hasOwn(sheets, topic)) {
        throw new UsageError(`there is no cheat sheet "${topic}"; the topics are ${Object.keys(sheets).join(', ')}`);
      }
      const { output, color } = globalsOf(own);
      const { bold, dim } = colorsFor(context.stdout, context, color);
      const shown = Object.entries(sheets).filter(([name]) => topic === undefined || topic === name);
      const rows = shown.flatMap(([name, sheet]) => sheet.map(([what, line]) => ({ topic: name, what, line })));
      const block = ([name, sheet]: (typeof shown)[number]): string[] => [
        bold(name),
        ...sheet.flatMap(([what, line]) => [`  ${dim(`# ${what}`)}`, `  ${line}`]),
      ];
      return report(context, output, { value: rows, rows, text: () => lines(shown.flatMap(block)) });
    });
  examples(command, 'cheat', 'cheat move');
}
