// A clone in which only `npm start` has built anything. The other tests run after a full build, which hides what it omits.

import { join } from 'node:path';
import { beforeAll } from 'vitest';
import { freePort } from '../../harness/ports.ts';
import { run } from '../../harness/process.ts';
import { examplePages, exampleTests } from '../../integration/docs/examples.ts';
import { startUntil } from '../background.ts';
import { emptyProject, npm, npmFlags } from '../npm/project.ts';
import { gitUrl } from './repository.ts';

const [url, clone] = [gitUrl(), join(emptyProject(), 'clone')];

beforeAll(async () => {
  await run('git', ['clone', url.replace('git+', ''), clone]);
  // The hardest start: an installation without the compiler, and an environment that would omit it again.
  await npm(clone, 'ci', '--omit=dev');
  const flags = ['--client-address', '127.0.0.1', '--client-port', `${await freePort()}`, '--admin', 'false'];
  const command = ['env', 'NODE_ENV=production', 'npm', 'start', ...npmFlags, '--', ...flags];
  const server = await startUntil(command, [/is running/], { cwd: clone });
  await server.close();
});

exampleTests(
  clone,
  examplePages.filter(({ examples }) => examples.some(({ language }) => language === 'js')),
);
