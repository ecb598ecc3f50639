import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadConfig } from '@corral/config';
import { parseEnsembleConfig } from '@corral/protocol';
import { loadClientUsers, ownCredentials, readUsersFile, usersFileLine } from '@corral/security';
import { DynamicConfig } from '@corral/storage';
import { afterAll, describe, expect, it } from 'vitest';

const root = mkdtempSync(join(tmpdir(), 'corral-text-'));
afterAll(() => rmSync(root, { recursive: true }));

function fileWith(bytes: Buffer): string {
  const file = join(mkdtempSync(join(root, 'd')), 'file');
  writeFileSync(file, bytes);
  return file;
}

const configOf = (...argv: string[]) => loadConfig({ argv, env: {}, cwd: root }).config;
const jaasUsers = (bytes: Buffer) => loadClientUsers(configOf(`-Djava.security.auth.login.config=${fileWith(bytes)}`))!;
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const encodings = Object.entries({
  'UTF-8 with a mark': (text: string) => Buffer.from(`\uFEFF${text}`),
  'UTF-16LE': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16BE': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  'CR line ends': (text: string) => Buffer.from(text.replaceAll('\n', '\r')),
});
const users = `# users\n${usersFileLine({ username: 'zoë', password: 'p' })}`;
const jaas = '/ users\nServer { a.DigestLoginModule required user_zoë="p"; };';

describe.each(encodings)('%s', (_, encode) => {
  it('is read in users and JAAS files', () => {
    expect([...readUsersFile(fileWith(encode(users))).keys(), ...jaasUsers(encode(jaas)).keys()]).toEqual([
      'zoë',
      'zoë',
    ]);
  });

  it('is read in password files and indented PEM', () => {
    const pem = readFileSync(new URL('../../security/test-data/stores/encrypted.pem', import.meta.url), 'utf8');
    const [store, password] = [pem.replaceAll(/^/gm, '  '), 'changeit\n'].map(encode).map(fileWith);
    const config = configOf(`-Dssl.keyStore.location=${store}`, `-Dssl.keyStore.passwordPath=${password}`);
    expect(ownCredentials(config).key).toContain('BEGIN PRIVATE KEY');
  });
});

const member = 'server.1=127.0.0.1:2:3';

it.each(encodings)('a zoo.cfg in %s survives a reconfiguration', (_, encode) => {
  const file = fileWith(encode(`${member}\ndataDir=données\nclientPort=1\n`));
  expect(configOf(file).dataDir).toBe(join(root, 'données'));
  new DynamicConfig(file, 1).write('active', parseEnsembleConfig(member));
  expect(readFileSync(file, 'utf8')).toMatch(/^dataDir=données\nclientPort=1\ndynamicConfigFile=/);
});

it('a comment in another encoding keeps its bytes in a reconfiguration', () => {
  const file = fileWith(latin1(`# é\n${member}\ndataDir=donn\\u00e9es\nclientPort=1\n`));
  expect(configOf(file).dataDir).toBe(join(root, 'données'));
  new DynamicConfig(file, 1).write('active', parseEnsembleConfig(member));
  expect(readFileSync(file, 'latin1')).toMatch(/^# é\ndataDir=donn\\u00e9es\n/);
});

it.each([
  ['a value in Latin-1', latin1('! é\nclientPort=1\ndataDir=é'), 3],
  ['an unknown key in Latin-1', latin1('é=1'), 1],
  ['a continued line that looks like a comment', latin1('dataDir=a\\\n#é'), 1],
  ['UTF-16 without a mark', Buffer.from('# a\ndataDir=a', 'utf16le'), 2],
])('a zoo.cfg is refused for %s', (_, bytes, line) => {
  expect(() => configOf(fileWith(bytes))).toThrow(`file:${line}: not UTF-8 text; save the file as UTF-8`);
});

it.each([
  ['aé', 'a\uFFFD'],
  ['bé', 'bÃ©'],
])('the data of %s is not overlooked in %s', (name, misread) => {
  mkdirSync(join(root, misread, 'version-2', 'log.1'), { recursive: true });
  expect(() => configOf('--data-dir', name)).toThrow('another encoding');
});

it('another encoding is tolerated in comments, and refused in names and passwords', () => {
  expect(jaasUsers(Buffer.concat([latin1('//é\n/* é */'), Buffer.from(jaas)])).size).toBe(1);
  expect(() => jaasUsers(latin1(jaas))).toThrow(/file:2:\d+: not UTF-8/);
  expect(() => jaasUsers(Buffer.from('Server {};', 'utf16le'))).toThrow(/file:1:\d+: not UTF-8/);
  expect(readUsersFile(fileWith(Buffer.concat([latin1('#é\n'), Buffer.from(users)]))).size).toBe(1);
  expect(() => readUsersFile(fileWith(latin1(users)))).toThrow('file:2: not UTF-8');
  const config = configOf('-Dssl.keyStore.location=k', `-Dssl.keyStore.passwordPath=${fileWith(latin1('é'))}`);
  expect(() => ownCredentials(config)).toThrow('file:1: not UTF-8');
});
