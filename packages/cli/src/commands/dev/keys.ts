// The interactive commands of `corral dev --nodes 3`: kill, restart, partition and heal.

import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import type { WriteStream } from 'node:tty';
import type { Context, Terminal } from '../../lib/context.ts';
import { aborted } from '../../lib/verb.ts';
import type { Playground } from './playground.ts';

/** Reads lines until q, Ctrl-C or the end of input. */
export async function readKeys(playground: Playground, terminal: Terminal, context: Context): Promise<void> {
  const signal = context.interrupted();
  if (signal.aborted) return;
  const lines = createInterface({ ...terminal, prompt: '> ' });
  signal.addEventListener('abort', () => lines.close(), { once: true });
  lines.on('SIGINT', () => lines.close());
  lines.prompt();
  for await (const line of lines) {
    if (signal.aborted) return;
    const answer = await runKey(line.trim(), playground).catch((error: unknown) => (error as Error).message);
    if (answer === null) return lines.close();
    if (answer !== '') context.stderr.write(`${answer}\n`);
    lines.prompt();
  }
}

/** Prints role changes until q or Ctrl-C. End of input does not stop the servers, since commands may be piped in. */
export async function supervise(playground: Playground, context: Context): Promise<void> {
  const { stdin, stdout } = context;
  const signal = context.interrupted();
  if (signal.aborted) return;
  // On a terminal, the status line is redrawn in place, so it must fit the width without wrapping.
  const screen = context.terminal?.output as WriteStream | undefined;
  const show = (text: string): unknown =>
    screen?.write(`\r\x1b[2K${text.slice(0, (screen.columns || 80) - 1)}`) ?? stdout.write(`${text}\n`);
  let shown = '';
  const timer = setInterval(() => {
    const status = playground.members.map(({ role }, at) => `${at + 1} ${role}`).join(' | ');
    if (status !== shown) show(status);
    shown = status;
  }, 500);
  const lines = createInterface({ input: stdin instanceof Readable ? stdin : Readable.from(stdin), signal });
  try {
    for await (const line of lines) {
      if (signal.aborted) return;
      const answer = await runKey(line.trim(), playground).catch((error: unknown) => (error as Error).message);
      if (answer === null) return;
      if (answer !== '') stdout.write(`${answer}\n`);
      shown = '';
    }
    await aborted(signal);
  } finally {
    lines.close();
    clearInterval(timer);
    stdout.write('\nstopping\n');
  }
}

/** Runs one command. Returns the message to print, or null to quit. */
export async function runKey(line: string, { members }: Playground): Promise<string | null> {
  if (line === '') return '';
  if (line === 'q') return null;
  if (line === 's') return members.map(({ role }, at) => `${at + 1} ${role}`).join('   ');
  if (line === 'h') {
    for (const member of members) member.cutOff(false);
    return 'all partitions are healed';
  }
  const [, key, id] = /^([krp])\s*(\d+)$/.exec(line) ?? [];
  const chosen = members.find((_, at) => at + 1 === Number(id));
  if (chosen === undefined) return 'k1 kill server 1, r1 restart it, p1 cut it off, h heal, s status, q quit';
  if (key === 'r') return `server ${id} is up again; its console: ${await chosen.restart()}`;
  if (key === 'k') await chosen.kill();
  else chosen.cutOff(true);
  return `server ${id} ${key === 'k' ? 'is dead' : 'is cut off from the others'}`;
}
