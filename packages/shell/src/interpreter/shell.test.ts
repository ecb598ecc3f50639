import { expect, it } from 'vitest';
import type { Link } from '../session/link.ts';
import { Shell } from './shell.ts';

it('reports an unknown command in one line, and lists the commands for help', async () => {
  const out: unknown[] = [];
  const err: string[] = [];
  const host = {
    version: '',
    stdout: { write: (data: unknown) => out.push(data) },
    stderr: { write: (text: string) => err.push(text) },
    readMembersFile: () => Promise.resolve([]),
    connect: () => ({}) as Link,
  };
  const shell = new Shell(host, 'zk1');
  await shell.line('tree /app');
  expect(shell.exitCode).toBe(127);
  await shell.line('help');
  expect(shell.exitCode).toBe(0);
  expect(out.join('')).toContain('deleteall');
  expect(err).toEqual(['Command not found: tree. Type help for a list.\n']);
});
