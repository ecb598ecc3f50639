// Checks a zoo.cfg and the files that it names, for `corral doctor --config` and `corral migrate check --config`.

import { loadConfig, lookUpOwnHost, reviewConfig, reviewKerberos, voteNotes } from '@corral/server';
import type { Context } from '../../lib/context.ts';

export async function reviewFile(file: string, { env }: Context): Promise<ReturnType<typeof reviewConfig>> {
  const input = { argv: [file], env, cwd: process.cwd() };
  await lookUpOwnHost(input);
  const found = reviewConfig(input);
  if (found.some(({ level }) => level === 'problem')) return found;
  return [
    ...found,
    ...(await reviewKerberos(input)),
    ...voteNotes(loadConfig(input)).map((text) => ({ level: 'note' as const, text })),
  ];
}
