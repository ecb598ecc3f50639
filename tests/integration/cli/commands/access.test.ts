import { connect } from '@corral/client';
import { lock } from '@corral/recipes';
import { expect, it } from 'vitest';
import { corralBesideServer } from '../corral.ts';

const corral = corralBesideServer();
const as = (user: string, line: string) =>
  corral([...line.split(' '), '--auth', `digest:${user}`, '--timeout', '5m'], { env: { PW: 'pw', NEW: 'new' } });
const access = (line: string) => as('ann:pw', `access ${line}`);

it.each([
  ['bind app digest:bob', 'needs the password'],
  ['bind app bob', 'not an identity'],
  ['grant app x /app', 'letters of cdrwa'],
  ['grant app r app', 'not a valid path'],
  ['revoke constructor /app', 'has no rule'],
  ['unbind app world', 'has no member'],
  ['grant app r /app/*', 'no wildcards'],
  ['can bob r /', 'expected world'],
  ['enable', 'lock you out'],
  ['enable --dry-run', 'lock you out'],
])('access %s is refused', async (line, problem) => {
  const { code, err } = await access(line);
  expect(err).toContain(problem);
  expect(code).not.toBe(0);
  expect((await access('list')).out).toBe('access rules are disabled\n');
});

it('keeps a user to a subtree', async () => {
  const lines = [
    'grant ops all /',
    'bind ops digest:ann --password-env PW',
    'grant app cdrw /app',
    'bind app digest:bob --password-env PW',
  ];
  await Promise.all(lines.map(access)); // none of them may overwrite another
  expect((await access('enable -n')).out).toContain('app\n  member  digest:bob\n  cdrw    /app\n');
  expect((await as('bob:pw', 'ls /')).code).toBe(0);
  await access('enable');
  for (const line of ['ls /', 'access list', 'access disable']) expect((await as('bob:pw', line)).code).toBe(4);
  expect((await as('bob:guess', 'create /app')).code).toBe(4);

  await using bob = await connect(`127.0.0.1:${corral.port}`, { auth: [{ scheme: 'digest', id: 'bob:pw' }] });
  await (await lock(bob, '/app/locks/one').acquire()).release();

  await access('grant app none /app/keys');
  await as('ann:pw', 'create /app/keys');
  for (const line of ['tree /app', 'du /app', 'find /app'])
    expect(await as('bob:pw', line)).toMatchObject({ code: 0, err: 'not allowed to list /app/keys\n' });
  expect((await as('bob:pw', 'ping')).code).toBe(0);
  expect((await as('bob:pw', 'doctor')).out).toContain('access rules are enforced');
  await as('bob:pw', 'create /app/public');
  for (const [user, path] of [
    ['ann', '/'],
    ['ann', '/app'],
    ['bob', '/app/public'],
  ])
    expect((await as(`${user}:pw`, `export ${path}`)).err).toContain('the access rules are left out');
  expect((await access(`list -s 127.0.0.1:${corral.port}/app`)).err).toContain('without a chroot');
  expect(await access('can digest:bob write /app/x')).toMatchObject({
    code: 0,
    out: 'yes: role app has cdrw on /app\n',
  });
  expect(await access('can digest:bob r /app/keys/k')).toMatchObject({
    code: 4,
    out: 'no: role app has none on /app/keys\n',
  });
  await access('bind other digest:bob --password-env NEW');
  await expect(bob.exists('/app')).rejects.toMatchObject({ code: 'NoAuth' });

  expect((await access('unbind ops digest:ann')).err).toContain('lock you out');
  expect((await access('unbind ops digest:ann --force')).code).toBe(0);
  expect((await access('list')).err).toContain('you may not manage');
});
