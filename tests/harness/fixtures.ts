// Servers and directories that live as long as the current test. A test that fails keeps their files.

import { onTestFinished } from 'vitest';
import { Ensemble } from './ensemble.ts';
import type { EnsembleOptions, Members } from './ensemble.ts';
import { messageOf } from './errors.ts';
import { Server } from './server.ts';
import type { ServerOptions } from './server.ts';

export { tempDir } from './scoped.ts';

function closeAfterTest<T extends Server | Ensemble>(resource: T): T {
  onTestFinished(({ task }) => resource.close({ keep: task.result?.state === 'fail' }));
  return resource;
}

export const prepareServer = async (options?: ServerOptions): Promise<Server> =>
  closeAfterTest(await Server.prepare(options));

export async function startServer(options?: ServerOptions): Promise<Server> {
  const server = await prepareServer(options);
  await server.start();
  return server;
}

export const prepareEnsemble = async (members: Members, options?: EnsembleOptions): Promise<Ensemble> =>
  closeAfterTest(await Ensemble.prepare(members, options));

export async function startEnsemble(members: Members, options?: EnsembleOptions): Promise<Ensemble> {
  const ensemble = await prepareEnsemble(members, options);
  await ensemble.start();
  return ensemble;
}

export type Role = 'standalone' | 'leader' | 'follower' | 'observer';

/** A standalone server, or the member with this role among three voters and an observer. */
export async function startAs(role: Role, options?: ServerOptions): Promise<Server> {
  if (role === 'standalone') return startServer(options);
  const ensemble = await startEnsemble(4, { ...options, observersFrom: 4, portInLine: true });
  const leader = await ensemble.whole();
  return { leader, follower: ensemble.others(leader)[0], observer: ensemble.member(4) }[role];
}

/** One stage of a long scenario. Its name appears in the failure. */
export async function step<T>(name: string, body: () => T | Promise<T>): Promise<T> {
  try {
    return await body();
  } catch (error) {
    throw new Error(`${name}: ${messageOf(error)}`, { cause: error });
  }
}
