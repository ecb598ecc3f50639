import type { Command } from 'commander';
import { connectionsOf } from '../../admin-client/connections.ts';
import type { Connection } from '../../admin-client/connections.ts';
import { tableText } from '../../lib/text-table.ts';
import type { Context } from '../../lib/context.ts';
import { report } from '../../lib/output.ts';
import { examples } from '../../lib/verb.ts';
import { askWord, failIfUnanswered } from '../../admin-client/four-letter.ts';
import { globalsOf } from '../../connection/with-client.ts';

export function registerSessions(program: Command, context: Context): void {
  const command = program
    .command('sessions')
    .option('--admin <host:port,...>', 'query these AdminServers instead of sending cons')
    .description('list client connections and their sessions')
    .action(async ({ admin }: { admin?: string }, command: Command) => {
      const globals = globalsOf(command);
      const { answers, failures } = await askWord('cons', globals, admin);
      const rows = answers.flatMap(connectionsOf);
      await report(context, globals.output, { value: rows, rows, text: () => tableText([head, ...rows.map(cells)]) });
      failIfUnanswered(failures, context);
    });
  examples(command, 'sessions', 'sessions --admin zk1:8080 -o json');
}

const head = ['SERVER', 'CLIENT', 'SESSION', 'TIMEOUT', 'RECEIVED', 'SENT', 'QUEUED', 'LAST', 'MAX ms'];
const cells = (row: Connection): string[] =>
  Object.values(row).map((value: string | number | null) => (value === null ? '-' : String(value)));
