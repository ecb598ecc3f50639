// Tab completion: command names for the first word, node paths after it.

import { whiteSpace } from '@corral/protocol';
import { shellCommands } from '../commands/index.ts';
import type { Link } from '../session/link.ts';

/** Returns the tab completions for `line`, and the part of the line that they replace. */
export async function complete(line: string, link: Link): Promise<[string[], string]> {
  const word = new RegExp(`[^${whiteSpace}]*$`).exec(line)![0];
  const names = shellCommands.map(({ name }) => name);
  if (word === line) return [names.filter((name) => name.startsWith(word)).map((name) => `${name} `), word];
  if (!word.startsWith('/') || !link.alive) return [[], word];
  const cut = word.lastIndexOf('/');
  const parent = cut === 0 ? '/' : word.slice(0, cut);
  const { children } = await link.call(parent, (client, options) => client.children(parent, options));
  const paths = children.toSorted().map((name) => `${word.slice(0, cut)}/${name}`);
  return [paths.filter((path) => path.startsWith(word)), word];
}
