// The documented commands for the git URL, with each major version of npm.

import { describe, expect, test } from 'vitest';
import { corral } from '../../harness/places.ts';
import { expectReadmeLock } from '../npm/libraries.ts';
import { expectLock } from '../npm/project.ts';
import { User, npmVersions } from '../user.ts';
import { documented, expectDev } from './guide.ts';

describe.each(npmVersions)('npm %i', (npmVersion) => {
  const user = new User(npmVersion);
  const withUrl = (command: string): string => command.replace('URL', user.gitUrl);

  test('installs into a project', async () => {
    await user.run('.', 'mkdir app; echo {} > app/package.json');
    await user.run('app', withUrl(documented('npm install --allow-git')));
    const dev = await expectDev(user, 'app', documented('npx --no-install'));
    await expectReadmeLock(user.path('app'), 'corral/', dev);
  });

  test('runs a temporary server', async () => {
    await expectLock(corral, await expectDev(user, '.', withUrl(documented('npx --allow-git'))));
  });

  test('installs globally with the command that a direct attempt recommends', async () => {
    const advice = documented('npm install --global "');
    await expect(user.run('.', withUrl('npm install --global --allow-git=all URL'))).rejects.toThrow(advice);
    await user.run('.', withUrl(advice));
    await expectLock(user.path('node/bin/corral'), await expectDev(user, '.', 'corral dev'));
  });
});
