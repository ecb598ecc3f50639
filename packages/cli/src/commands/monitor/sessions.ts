import { fourLetterWord, isCorral } from '@corral/admin-client';
import { formatHostPort } from '@corral/protocol';
import type { Command } from 'commander';
import { connectionsOf } from '../../admin-client/connections.ts';
import type { Connection } from '../../admin-client/connections.ts';
import { tableText } from '../../lib/text-table.ts';
import type { Context } from '../../lib/context.ts';
import { examples } from '../../lib/verb.ts';
import { askWord, reportAnswers } from '../../admin-client/four-letter.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { queryTimeoutMs, serversOf } from '../../connection/servers.ts';

export function registerSessions(program: Command, context: Context): void {
  const command = program
    .command('sessions')
    .option('--admin <host:port,...>', 'query these AdminServers instead of sending cons')
    .description('list client connections and their sessions')
    .action(async ({ admin }: { admin?: string }, command: Command) => {
      const globals = globalsOf(command);
      const results = await askWord('cons', globals, admin);
      const byWord = results.answers.filter(({ json }) => json === null).map(({ server }) => server);
      const names = await namesBySession(globals, byWord);
      const rows = results.answers
        .flatMap(connectionsOf)
        .map((row) => ({ ...row, name: names.get(row.session) ?? row.name }));
      const text = (): string => tableText([head, ...rows.map(cells)]);
      await reportAnswers(results, { value: rows, rows, text }, globals, context);
    });
  examples(command, 'sessions', 'sessions --admin zk1:8080 -o json');
}

/** Fetches client names from Corral servers only, because Apache logs a warning for an unknown four-letter word. */
async function namesBySession(
  { target, timeout }: GlobalOptions,
  servers: readonly string[],
): Promise<Map<string | null, string>> {
  const endpoints = serversOf(target).endpoints.filter((endpoint) => servers.includes(formatHostPort(endpoint)));
  const texts = endpoints.map(async (endpoint) => {
    const ask = (word: string) => fourLetterWord(word, endpoint, Math.min(timeout, queryTimeoutMs)).catch(() => '');
    return isCorral(await ask('srvr')) ? ask('name') : '';
  });
  const found = (await Promise.all(texts)).join('').matchAll(/^(0x[\da-f]+)\t(.+)$/gm);
  return new Map(Array.from(found, ([, session, name]) => [session, name]));
}

const head = ['SERVER', 'CLIENT', 'SESSION', 'TIMEOUT', 'RECEIVED', 'SENT', 'QUEUED', 'LAST', 'MAX ms', 'NAME'];
const cells = (row: Connection): string[] =>
  Object.values(row).map((value: string | number | null) => (value === null ? '-' : String(value)));
