// The interactive shell: line editing, persistent history and Tab completion.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Interface } from 'node:readline';
import { complete } from '@corral/shell';
import type { Shell } from '@corral/shell';
import { writePrivately } from '../../lib/atomic-file.ts';
import type { Context, Terminal } from '../../lib/context.ts';
import { home } from '../../connection/contexts.ts';
import { isPlain } from '../../lib/terminal.ts';

const historyMax = 500;
/** Lines with a password are not saved in the history. */
const isSecret = (line: string): boolean => /^\s*addauth\b/.test(line);

export async function repl(shell: Shell, terminal: Terminal, context: Context): Promise<void> {
  const file = context.env['CORRAL_HISTORY'] ?? join(home(), '.corral_history');
  const rl = createInterface({
    ...terminal,
    terminal: true,
    history: await savedHistory(file),
    historySize: historyMax,
    removeHistoryDuplicates: true,
    completer: (line: string, answer: (error: Error | null, found: [string[], string]) => void) => {
      complete(line, shell.link).then(
        ([matches, word]) => answer(null, [matches.filter(isPlain), word]),
        () => answer(null, [[], line]),
      );
    },
  });
  const history: string[] = [];
  rl.on('history', (lines: string[]) => history.splice(0, history.length, ...lines));
  try {
    await readLines(rl, shell);
  } finally {
    shell.onInterruption = () => undefined;
    rl.close();
    const kept = history.filter((line) => !isSecret(line)).slice(0, historyMax);
    // Ignore write errors: the shell works without a saved command history.
    if (kept.length > 0) await writePrivately(file, `${kept.join('\n')}\n`).catch(() => undefined);
  }
}

async function readLines(rl: Interface, shell: Shell): Promise<void> {
  const prompt = (keepLine: boolean): void => {
    rl.setPrompt(shell.prompt);
    rl.prompt(keepLine);
  };
  // Redraw the prompt after a watch event, except while a command is running.
  shell.onInterruption = () => prompt(true);
  prompt(false);
  for await (const line of rl) {
    shell.onInterruption = () => undefined;
    await shell.line(line);
    if (shell.ended) return;
    shell.onInterruption = () => prompt(true);
    prompt(false);
  }
}

async function savedHistory(file: string): Promise<string[]> {
  const text = await readFile(file, 'utf8').catch(() => '');
  return text.split('\n').filter((line) => line !== '');
}
