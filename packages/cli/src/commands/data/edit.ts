// corral edit <path>. The write is conditional on the version that was opened in the editor.

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import type { Stat } from '@corral/client';
import { defaultEditor } from '@corral/platform';
import { parseJson, trim } from '@corral/protocol';
import { runScript } from '../../lib/child.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, UsageError, hasCode } from '../../lib/exit-codes.ts';
import { checkedData } from '../../nodes/checked-data.ts';
import { setAt } from '../../nodes/set-at.ts';
import { warn } from '../../lib/user-input.ts';
import { confirmed, examples } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';

export function registerEdit(program: Command, context: Context): void {
  const command = program
    .command('edit')
    .argument('<path>')
    .description('change the data of a node in your editor (VISUAL, EDITOR, or vi)')
    .action(async (path: string, _options: unknown, command: Command) => {
      // The editor may stay open for hours, so the client must keep reconnecting.
      await withClient(globalsOf(command), 'until interrupted', (task) =>
        edit(task, path, globalsOf(command).yes, context),
      );
    });
  examples(command, 'edit /config', 'edit /config --auth digest:ann:pw');
}

async function edit({ client, call }: Task, path: string, yes: boolean, context: Context): Promise<void> {
  const { data, stat } = await client.get(path, call);
  const directory = await mkdtemp(join(tmpdir(), 'corral-edit-'));
  const file = join(directory, `${fileNameOf(path)}.txt`);
  await writeFile(file, data, { mode: 0o600 });
  const editor = [context.env['VISUAL'], context.env['EDITOR'], defaultEditor()].find(
    (name) => name !== undefined && name !== '',
  )!;
  const { code, signal } = await runEditor(editor, file, context);
  if (code !== 0) {
    await rm(directory, { recursive: true });
    throw new UsageError(`${editor} exited with ${code}; nothing was written`);
  }
  const changed = await readFile(file);
  if (changed.equals(data)) context.stderr.write('nothing was changed\n');
  else if (signal !== undefined) throw new Error(`${signal} arrived, so nothing was written; your text is in ${file}`);
  else if (!(await mayReplace(data, changed, yes, context)))
    throw new Error(`nothing was written; your text is in ${file}`);
  else await put(client, path, changed, stat, file, call, context);
  await rm(directory, { recursive: true });
}

function jsonProblem(data: Uint8Array): string | undefined {
  try {
    parseJson(Buffer.from(data).toString());
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Like the console's editor, asks before an edit breaks a JSON document. Without a terminal, it only warns. */
async function mayReplace(before: Uint8Array, after: Uint8Array, yes: boolean, context: Context): Promise<boolean> {
  const wasJson = /^[[{]/.test(trim(Buffer.from(before).toString())) && jsonProblem(before) === undefined;
  const problem = wasJson ? jsonProblem(after) : undefined;
  if (problem === undefined) return true;
  warn(context, `the data is no longer valid JSON: ${problem}`);
  return confirmed(context, { yes: yes || context.stdin.isTTY !== true }, 'Save invalid JSON');
}

/** SIGINT and SIGQUIT are not among them, because editors use those keys for their own commands. */
const stopSignals = ['SIGTERM', 'SIGHUP'] as const;

/** An editor that is told to stop may leave a draft in the file, and still exit with 0. */
async function runEditor(
  editor: string,
  file: string,
  { env }: Context,
): Promise<{ code: number; signal: string | undefined }> {
  let signal: string | undefined;
  const note = (name: string): void => void (signal = name);
  for (const name of stopSignals) process.on(name, note);
  try {
    const code = await runScript(editor, [file], { env });
    return { code, signal };
  } finally {
    for (const name of stopSignals) process.off(name, note);
  }
}

/** Node names are untrusted: replace special characters and limit the length. */
const fileNameOf = (path: string): string =>
  path
    .slice(path.lastIndexOf('/') + 1)
    .replaceAll(/[^\w.-]/g, '_')
    .slice(0, 100) || 'root';

async function put(
  client: Task['client'],
  path: string,
  data: Uint8Array,
  opened: Stat,
  file: string,
  call: Task['call'],
  context: Context,
): Promise<void> {
  try {
    const checked = await checkedData({ client, call }, 'setData', path, data);
    // A node that was deleted and created again may have the same version.
    await client.sync(path, call);
    const now = await client.exists(path, call);
    if (now !== null && now.czxid !== opened.czxid)
      throw new CodedError('BadVersion', `${path} was deleted and created again`);
    const written = await setAt({ client, call }, path, checked, opened.version);
    context.stderr.write(`${path} has version ${written.version} now\n`);
  } catch (error) {
    // Keep the editor's temporary file after a failed write, so that the edit is not lost.
    if (hasCode(error, 'BadVersion'))
      context.stderr.write(`another client changed the node; your text is in ${file}\n`);
    else context.stderr.write(`your text is in ${file}\n`);
    throw error;
  }
}
