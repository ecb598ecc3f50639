// corral users add | ls | rm: the file that the setting sasl.usersFile names. Servers read it again when it changes.

import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { trim } from '@corral/protocol';
import { readUsersFile, usersFileLine } from '@corral/security';
import { editableBytes } from '@corral/text';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { passwordIn } from '../../lib/values.ts';
import { examples, lines } from '../../lib/verb.ts';
import { writeAtomically } from '../../lib/atomic-file.ts';
import { globalsOf } from '../../connection/with-client.ts';

interface Flags {
  readonly file: string;
  readonly passwordEnv?: string;
}

export function registerUsers(program: Command, context: Context): void {
  const users = program.command('users').description('manage the SASL users file');
  const verb = (usage: string, description: string): Command =>
    users
      .command(usage)
      .description(description)
      .option('--file <path>', 'the users file, as named by the server setting sasl.usersFile', 'users');
  verb('add <name>', 'add a user, or change a password; prints a random password unless one is given')
    .option('--password-env <variable>', 'environment variable that holds the password')
    .action(async (username: string, { file, passwordEnv }: Flags, command: Command) => {
      if (!/^[\p{L}\d_][\p{L}\d_./@-]{0,127}$/u.test(username))
        throw new UsageError(`invalid user name "${username}": use up to 128 letters, digits and _ . / @ -`);
      const password =
        passwordEnv === undefined ? randomBytes(18).toString('base64url') : passwordIn(context, passwordEnv);
      const isKnown = existsSync(file) && readUsersFile(file).has(username);
      await replaceUser(file, username, usersFileLine({ username, password }));
      context.stderr.write(`${username} ${isKnown ? 'has a new password in' : 'added to'} ${file}\n`);
      if (passwordEnv !== undefined) return;
      const value = { username, password };
      await report(context, globalsOf(command).output, { value, rows: [value], text: () => lines([password]) });
    });
  verb('ls', 'list the users').action(async ({ file }: Flags, command: Command) => {
    const names = [...readUsersFile(file).keys()];
    const rows = names.map((username) => ({ username }));
    await report(context, globalsOf(command).output, { value: names, rows, text: () => lines(names) });
  });
  verb('rm <name>', 'remove a user; servers close its connections').action(async (name: string, { file }: Flags) => {
    if (!readUsersFile(file).has(name)) throw new UsageError(`${file} has no user ${name}`);
    await replaceUser(file, name, '');
  });
  examples(users, 'users add bob', 'users add app --password-env APP_PASSWORD', 'users ls', 'users rm bob');
}

/** One character per byte of its UTF-8. */
const asBytes = (text: string | Uint8Array): string => Buffer.from(text).toString('latin1');

/** Replaces or removes the user's line, and preserves comments. */
async function replaceUser(file: string, name: string, line: string): Promise<void> {
  const before = existsSync(file) ? (asBytes(editableBytes(readFileSync(file))).match(/[^\r\n]+/g) ?? []) : [];
  const others = before.filter((other) => !trim(other).startsWith(asBytes(`${name}:`)));
  const text = [...others, asBytes(line)].join('\n');
  // A server takes an empty file for an unfinished save, and would close no connection.
  await writeAtomically(file, Buffer.from(trim(text) === '' ? '# SASL users\n' : text, 'latin1'), { mode: 0o600 });
}
