import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { parseSession } from '../../lib/values.ts';
import { isEphemeral } from '../../nodes/node-kind.ts';
import { hex, report } from '../../lib/output.ts';
import { walk } from '../../nodes/walk.ts';
import { examples, line, lines } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';

interface EphemeralsFlags {
  readonly session?: string;
}

export function registerEphemerals(program: Command, context: Context): void {
  const command = program
    .command('ephemerals')
    .argument('[path]', 'root of the subtree', '/')
    .option('--session <id>', 'only nodes of this session: 0x100000a2b3c0001')
    .description('list ephemeral nodes and their owners')
    .action(async (path: string, { session }: EphemeralsFlags, command: Command) => {
      const globals = globalsOf(command);
      const wanted = session === undefined ? undefined : parseSession(session);
      const rows: { session: string; path: string; ctime: string }[] = [];
      const onDenied = (hidden: string): void => void context.stderr.write(line(`not allowed to list ${hidden}`));
      await withClient(globals, 'one command', async ({ client, call }) => {
        for await (const { path: found, stat } of walk(client, path, call, { onDenied })) {
          const owner = hex(stat.ephemeralOwner);
          if (!isEphemeral(stat) || (wanted !== undefined && owner !== wanted)) continue;
          rows.push({ session: owner, path: found, ctime: stat.ctime.toISOString() });
        }
      });
      rows.sort((a, b) => (a.session < b.session ? -1 : a.session > b.session ? 1 : 0));
      const text = () => lines(rows.map((row) => `${row.session}  ${row.path}`));
      await report(context, globals.output, { value: rows, rows, text });
    });
  examples(command, 'ephemerals', 'ephemerals /services --session 0x100000a2b3c0001');
}
