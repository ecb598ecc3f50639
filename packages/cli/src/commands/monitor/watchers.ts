import { Option } from 'commander';
import type { Command } from 'commander';
import { hexOf, isHiddenName, objectsIn } from '@corral/admin-client';
import type { Answer } from '@corral/admin-client';
import { splitWords } from '@corral/protocol';
import { escapeControls } from '@corral/text';
import type { Context } from '../../lib/context.ts';
import { warn } from '../../lib/user-input.ts';
import { examples, lines } from '../../lib/verb.ts';
import { askWord, reportAnswers } from '../../admin-client/four-letter.ts';
import type { WordAnswer } from '../../admin-client/four-letter.ts';
import { globalsOf } from '../../connection/with-client.ts';
import { rankSessions } from './watchers-by-session.ts';

interface Row {
  readonly server: string;
  readonly path: string;
  readonly sessions: readonly string[];
}

const hiddenAdvice = "to see them, run this as the server's user on its machine, or add wchp to 4lw.commands.whitelist";

export function registerWatchers(program: Command, context: Context): void {
  const command = program
    .command('watchers')
    .option('--admin <host:port,...>', 'query these AdminServers instead of sending wchp')
    .addOption(
      new Option('--by <what>', 'what to rank; session counts watches of all kinds')
        .choices(['path', 'session'])
        .default('path'),
    )
    .description('list watched paths and their sessions, most watched first, or rank the sessions')
    .action(async ({ admin, by }: { admin?: string; by: 'path' | 'session' }, command: Command) => {
      const globals = globalsOf(command);
      if (by === 'session') return rankSessions(admin, globals, context);
      const results = await askWord('wchp', globals, admin);
      const rows = results.answers
        .flatMap(rowsOf)
        .toSorted((a, b) => b.sessions.length - a.sessions.length || (a.path < b.path ? -1 : 1));
      const hidden = rows.filter(({ path }) => isHiddenName(path)).length;
      if (hidden > 0) warn(context, `the names of ${hidden} of ${rows.length} paths are hidden; ${hiddenAdvice}`);
      const text = () => lines(rows.map(({ path, sessions }) => `${escapeControls(path)}  ${sessions.join(' ')}`));
      await reportAnswers(results, { value: rows, rows, text }, globals, context);
    });
  examples(command, 'watchers', 'watchers --by session', 'watchers --admin zk1:8080');
}

function rowsOf({ server, text, json }: WordAnswer): Row[] {
  if (json !== null) {
    const { path_to_session_ids: sessionsByPath }: Answer<'watches_by_path'> = json;
    const [paths = {}] = objectsIn([sessionsByPath]);
    return Object.entries(paths).map(([path, ids]) => ({
      server,
      path,
      sessions: (Array.isArray(ids) ? ids : []).flatMap((id) => hexOf(id) ?? []),
    }));
  }
  return [...text!.matchAll(/(?<=^|\n)(\/[^\n]*)\n((?:\t0x[0-9a-f]+\n?)+)/g)].map(([, path, sessions]) => ({
    server,
    path,
    sessions: splitWords(sessions),
  }));
}
