// The documented commands in a fresh clone, with each major version of npm.

import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../harness/ports.ts';
import { startUntil } from '../background.ts';
import { expectKerberosLogin } from '../kerberos.ts';
import { expectReadmeLock } from '../npm/libraries.ts';
import { expectConsole } from '../npm/project.ts';
import { User, npmVersions } from '../user.ts';
import { documented, expectDev } from './guide.ts';

describe.each(npmVersions)('npm %i', (npmVersion) => {
  const user = new User(npmVersion);
  beforeAll(() => user.run('.', 'git clone origin corral; mkdir app; echo {} > app/package.json'));

  test('starts a server with its console', async () => {
    const flags = `--client-address 127.0.0.1 --client-port ${await freePort()} --admin-port ${await freePort()}`;
    const ready = [/is running/, /http:\S+\/ui\//];
    const server = await startUntil(user.shell(`exec npm start -- ${flags}`), ready, { cwd: user.path('corral') });
    onTestFinished(server.close);
    await expectConsole(server);
  });

  test('packs and installs the tarballs', async () => {
    await user.run('corral', documented('npm run pack:npm'));
    await user.run('corral', documented('npm install --global ./dist'));
    await user.run('app', documented('npm install --save-dev'));
    await user.run('app', documented('npm install --save-prod'));
    await expectReadmeLock(user.path('app'), '@corral/', await expectDev(user, 'app', 'corral dev'));
    // npm 12 skips the install script of the addon that Kerberos needs.
    await expectKerberosLogin(user.path('node/bin/corral'));
  });

  // The version of npm affects the installation and the build, but no unit test.
  test('passes the smoke test', async () => {
    expect(await user.run('corral', 'npm test -- tests/smoke/')).toMatch(/Test Files +\d+ passed/);
  });
});
