// `corral console` reads the members' logs, and must draw the same lines in them as a server does for that login.

import { connect } from '@corral/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { suiteDir } from '../../harness/scoped.ts';
import { perform, stopConsoles } from './probes.ts';
import { Scene, logins } from './scene.ts';
import { secretsIn } from './secrets.ts';

const dir = suiteDir();
const questions = ['/history?path=/&recursive=true&limit=200', '/history/deleted?path=/', '/history?path=/vault/key'];
let scene: Scene;

beforeAll(async () => {
  scene = await Scene.start('ACLs');
  const zk = await connect(`zk://${logins.owner}@${scene.server.connectString}`);
  const closed = { acl: 'creatorAll' } as const;
  await zk.create('/opened', 'first', closed);
  await zk.set('/opened', 'second');
  await zk.setAcl('/opened', 'open');
  await zk.create('/recreated', 'first');
  await zk.setAcl('/recreated', closed.acl);
  await zk.delete('/recreated');
  await zk.create('/recreated', 'second');
  await zk.create('/closed-later', 'first');
  await zk.delete('/closed-later');
  await zk.create('/closed-later', 'second', closed);
  await zk.close();
});

afterAll(async () => {
  await stopConsoles();
  await scene.close();
});

async function answersAt(origin: string, headers: Record<string, string>): Promise<unknown[]> {
  const responses = await Promise.all(questions.map((path) => fetch(`${origin}/api/v1${path}`, { headers })));
  expect(responses.map(({ status }) => status)).toEqual(questions.map(() => 200));
  return Promise.all(responses.map((response) => response.json()));
}

async function answersOfConsole(...options: string[]): Promise<unknown[]> {
  const args = ['console', '--port', '0', '-s', scene.server.connectString, ...options];
  const [origin, token] = (await perform({ kind: 'console', args, dir })).output.split('/ui/#token=');
  return answersAt(origin, { authorization: `Bearer ${token}` });
}

test.each([undefined, 'alice:wrong', logins.owner, logins.superuser])(
  'the history for %s is that of the server',
  async (login) => {
    const ofConsole = await answersOfConsole(...(login === undefined ? [] : ['--auth', `digest:${login}`]));
    const headers = login === undefined ? {} : { authorization: `digest ${login}` };
    const ofServer = await answersAt(`http://127.0.0.1:${scene.server.adminPort}`, headers);
    expect(ofConsole).toEqual(ofServer.map((answer) => ({ ...(answer as object), unheard: [] })));
  },
);

test('with --data-dir, the history needs no login', async () => {
  const answers = await answersOfConsole('--data-dir', scene.server.dataDir);
  expect(secretsIn(JSON.stringify(answers))).toEqual(expect.arrayContaining(['value', 'former', 'name']));
});
