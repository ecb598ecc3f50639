// A client that knows the id of a session must not be able to compute its password.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FlatSettings } from '@corral/config';
import type { SessionId } from '@corral/protocol';
import { expect, onTestFinished, test } from 'vitest';
import { apachePassword } from '../../../../packages/core/src/sessions/session-id.ts';
import { until } from '../../../harness/wait.ts';
import { TestEnsemble } from '../serving-ensemble.ts';
import { WireClient } from '../wire.ts';
import { newDir, started } from './fixtures.ts';

type Session = Pick<WireClient, 'sessionId' | 'password'>;

const patient = { timeoutMs: 300_000 };
const guessed = ({ sessionId }: Session): Session => ({ sessionId, password: apachePassword(sessionId as SessionId) });

async function visit(port: number): Promise<Session> {
  const client = await WireClient.open(port, undefined, patient);
  client.socket.destroy();
  return client;
}

const opens = (port: number, session: Session): Promise<boolean> => WireClient.resumes(port, session);

async function sessionOf(settings: FlatSettings): Promise<Session> {
  await using running = await started(settings);
  return await visit(running.server.port);
}

test('a standalone server keeps its key over a restart, and never logs it', async () => {
  const dataDir = newDir();
  const session = await sessionOf({ dataDir });
  await using running = await started({ dataDir });
  expect([await opens(running.server.port, guessed(session)), await opens(running.server.port, session)]).toEqual([
    false,
    true,
  ]);
  expect(running.log()).not.toContain(readFileSync(join(dataDir, 'version-2', 'roster'), 'utf8').slice(0, 64));
});

test('a damaged key opens no session to a guess', async () => {
  const dataDir = newDir();
  const session = await sessionOf({ dataDir });
  writeFileSync(join(dataDir, 'version-2', 'roster'), 'damaged');
  await using running = await started({ dataDir });
  const { port } = running.server;
  expect(running.log()).toContain('roster is damaged');
  for (const one of [session, await visit(port)]) expect(await opens(port, guessed(one))).toBe(false);
});

test("a session that began with Apache's password keeps it", async () => {
  const dataDir = newDir();
  const session = await sessionOf({ dataDir, 'session.passwords': 'apache' });
  await using running = await started({ dataDir });
  expect(await opens(running.server.port, guessed(session))).toBe(true);
});

test('the members of an ensemble share a key, and keep using it when their leader is gone', async () => {
  const ensemble = await TestEnsemble.start({ maxSessionTimeout: patient.timeoutMs });
  onTestFinished(() => ensemble.stop());
  await until(() => ensemble.members.every(({ server }) => server.host.engine.inspect().passwords.areKeyed));
  const leader = ensemble.one('leader');
  const others = ensemble.members.filter((member) => member !== leader);
  const before = await visit(leader.port);
  const epoch = leader.server.host.engine.zab!.local.epochs.current;
  await leader.stop();
  await until(() =>
    others.every(({ server: { host } }) => host.engine.isServing && host.engine.zab!.local.epochs.current > epoch),
  );
  for (const session of [before, await visit(others[0].port)])
    for (const { port } of others)
      expect([await opens(port, guessed(session)), await opens(port, session)]).toEqual([false, true]);
});
