// Another user of the server's machine.

import { once } from 'node:events';
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { asset } from '../../harness/places.ts';
import { ended, start, stop } from '../../harness/process.ts';
import type { Outcome, Probe } from './probes.ts';

export const nobody = 65534;

export interface OtherUser {
  readonly perform: (probe: Probe) => Promise<Outcome>;
  readonly stop: () => Promise<void>;
}

/** Writes the user's program into `dir`, and starts it. Needs root. */
export async function startOtherUser(dir: string): Promise<OtherUser> {
  const file = join(dir, 'other-user.mjs');
  const input = asset('tests/integration/secrets/main.ts');
  const bundle = await rolldown({ input, platform: 'node', external: ['koffi'], logLevel: 'silent' });
  await bundle.write({ file, format: 'esm', codeSplitting: false });
  await bundle.close();
  const child = start(process.execPath, [file, String(nobody)], { cwd: '/', stdio: ['ignore', 2, 2, 'ipc'] });
  const exit = ended(child).then((how) => new Error(`the other user's program has ended: ${how.join(' ')}`));
  async function answer(): Promise<unknown> {
    const first = await Promise.race([once(child, 'message'), exit]);
    if (first instanceof Error) throw first;
    return first[0];
  }
  if ((await answer()) !== nobody) throw new Error('the other user still has the id of this one');
  return {
    async perform(probe) {
      child.send(probe);
      return (await answer()) as Outcome;
    },
    stop: () => stop(child, 'SIGKILL'),
  };
}
