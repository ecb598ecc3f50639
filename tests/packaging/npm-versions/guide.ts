import { onTestFinished } from 'vitest';
import { root } from '../../harness/places.ts';
import { expectConsole, read, startDev } from '../npm/project.ts';
import type { DevServer } from '../npm/project.ts';
import type { User } from '../user.ts';

/** The first command of the installation guide that begins with these words. */
export function documented(beginning: string): string {
  const pieces = read(root, 'docs/guide/operate/install.md').split(/[`\n]/);
  const command = pieces.find((piece) => piece.startsWith(beginning));
  if (command === undefined) throw new Error(`install.md has no command that begins with: ${beginning}`);
  return command;
}

/** Runs a command that ends with `dev` until the test ends, and checks its console. */
export async function expectDev(user: User, dir: string, command: string): Promise<DevServer> {
  const dev = await startDev(user.path(dir), ...user.shell(`exec ${command.replace(/dev$/, '"$@"')}`));
  onTestFinished(dev.close);
  await expectConsole(dev);
  return dev;
}
