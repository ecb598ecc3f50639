// A server with a client, and the CLI pointed at it.

import { connect } from '@corral/client';
import type { FlatSettings } from '@corral/config';
import { formatZxid } from '@corral/protocol';
import { expect, onTestFinished, vi } from 'vitest';
import { tempDir } from '../../../harness/fixtures.ts';
import { apiServer } from '../../server/api/http.ts';
import { runLine } from '../corral.ts';
import type { Surroundings } from '../corral.ts';

export async function scene(settings: FlatSettings = {}) {
  const dataDir = tempDir();
  const server = await apiServer({ dataDir, extendedTypesEnabled: true, ...settings });
  const env = { CORRAL_SERVER: `127.0.0.1:${server.port}` };
  const zk = await connect(env.CORRAL_SERVER, { name: 'billing-1' });
  onTestFinished(async () => {
    await zk.close();
    await server[Symbol.asyncDispose]();
  });
  const admin = `--admin ${server.adminUrls[0]}`;
  const plain = (line: string, around: Surroundings = {}) => runLine(line.split(' '), around, env);
  const corral = (line: string, around?: Surroundings) => plain(`${line} ${admin}`, around);
  const zxid = (): string => formatZxid(server.server.facts.lastZxid());
  const text = async (path: string): Promise<string> => Buffer.from((await zk.get(path)).data).toString();
  return {
    zk,
    corral,
    plain,
    zxid,
    text,
    dataDir,
    env,
    admin,
    http: server.http,
    snapshot: () => server.server.facts.takeSnapshot(),
  };
}

/** Stops the wall clock of this process. The returned function moves it forward by some seconds. */
export function stoppedClock(): (seconds: number) => void {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  return (seconds) => void vi.setSystemTime(Date.now() + 1000 * seconds);
}

export const failure = (code: number, text: string) => ({ code, err: expect.stringContaining(text) as unknown });
