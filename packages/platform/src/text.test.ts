import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadConfig } from '@corral/config';
import { parseEnsembleConfig } from '@corral/protocol';
import { loadClientUsers, ownCredentials, readUsersFile, usersFileLine } from '@corral/security';
import { DynamicConfig } from '@corral/storage';
import { decodeText } from '@corral/text';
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

it.each([...encodings, ['Latin-1', latin1] as const])('a zoo.cfg in %s survives a reconfiguration', (_, encode) => {
  const member = 'server.1=127.0.0.1:2:3';
  const file = fileWith(encode(`${member}\ndataDir=données\nclientPort=1\n`));
  expect(configOf(file).dataDir).toBe(join(root, 'données'));
  new DynamicConfig(file, 1).write('active', parseEnsembleConfig(member));
  expect(decodeText(file, readFileSync(file), 'latin1')).toMatch(/^dataDir=données\nclientPort=1\ndynamicConfigFile=/);
});

it.each([
  ['aé', 'a\uFFFD'],
  ['bé', 'bÃ©'],
])('the data of %s is not overlooked in %s', (name, misread) => {
  mkdirSync(join(root, misread, 'version-2', 'log.1'), { recursive: true });
  expect(() => configOf('--data-dir', name)).toThrow('another encoding');
});

it('another encoding is tolerated in comments, and refused in names', () => {
  expect(decodeText('f', Buffer.concat([latin1('#é\n'), Buffer.from('a=é')]), 'latin1')).toBe('#é\na=é');
  expect(jaasUsers(Buffer.concat([latin1('//é\n'), Buffer.from(jaas)])).size).toBe(1);
  expect(() => jaasUsers(latin1(jaas))).toThrow('not valid UTF-8');
  expect(() => readUsersFile(fileWith(latin1(users)))).toThrow('file:2: is not valid UTF-8');
});

it.each([
  ['610ae9', 'line 2'],
  ['61006200', 'UTF-16 without'],
  ['fffe000061000000', 'UTF-32'],
  ['fffe61', 'UTF-16LE'],
])('the bytes %s are refused: %s', (hex, cause) =>
  expect(() => decodeText('f', Buffer.from(hex, 'hex'))).toThrow(cause),
);
