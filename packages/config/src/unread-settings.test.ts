import { expect, test } from 'vitest';
import type { JavaOption } from './java-options.ts';
import { rows } from './sources.ts';
import { load, minimal, problemsOf } from './testing/loading.ts';

const options = (where: string, text: string): JavaOption[] => (text === '' ? [] : [{ text, where }]);

function start(old: string, flag = '', lines = '') {
  const java = { unread: options('old.sh', old), applied: options('java.env', flag) };
  return load(['zoo.cfg'], { '/srv/zoo.cfg': minimal + lines }, { CORRAL_JAVA_OPTIONS: JSON.stringify(java) }).config;
}

test('each property that changes the server is refused, with a line that has the same effect', () => {
  const defaults = start('');
  let count = 0;
  for (const [name, { key, from, status, kind }] of rows) {
    if (status === 'later' || name === 'auditFile' || /(^|\.)ssl\./.test(key)) continue;
    const flagOf = (text: string): string => `-D${from === 'plain' ? '' : 'zookeeper.'}${key}=${text}`;
    const value = ['true', 'false', 'yes', 'no', '7', '7000000', 'a:b'].find(
      (text) =>
        kind.parse(text) &&
        problemsOf(() => start('', flagOf(text))).length === 0 &&
        String(start('', flagOf(text))[name]) !== String(defaults[name]),
    );
    if (value === undefined) continue;
    const flag = flagOf(value);
    const problems = problemsOf(() => start(flag));
    expect(problems, flag).toEqual([expect.stringContaining(key)]);
    const line = problems[0].split(': ').at(-1)!.replace('VALUE', value);
    const corrected = from === 'plain' ? start(flag, /-D[^']*/.exec(line)![0]) : start(flag, '', line);
    expect(corrected[name], flag).toEqual(start('', flag)[name]);
    count++;
  }
  expect(count).toBeGreaterThan(50);
});

const digest = '-Dzookeeper.DigestAuthenticationProvider.superDigest=super:';

test.each([
  ['-Dzookeeper.extendedTypesEnabled=false', '', ''],
  ['-Dzookeeper.skipACL=YES', '', ''],
  ['-Dzookeeper.maxBatchSize=9', '', ''],
  ['-Dzookeeper.ssl.keyStore.location=unused', '', ''],
  ['-Djute.maxbuffer=0x400000', '-Djute.maxbuffer=4194304', ''],
  ['-Djute.maxbuffer=$MAX', '-Djute.maxbuffer=4194304', ''],
  ['-Dzookeeper.snapCount=500', '', 'snapCount=600'],
  [`${digest}hush`, `${digest}hush`, ''],
])('%s is no loss with "%s%s"', (...given) => expect(problemsOf(() => start(...given))).toEqual([]));

test.each([
  ['-Djute.maxbuffer=$MAX', '', 'jute.maxbuffer=VALUE'],
  ['-Djute.maxbuffer=9000000', '-Djute.maxbuffer=4194304', 'another value than java.env'],
  [`${digest}hush`, '', 'superDigest=VALUE'],
  [`${digest}hush`, `${digest}other`, 'another value'],
  ['-Dzookeeper.authProvider.2=org.example.Mine', '', 'authProvider.2. Corral does not support this value'],
  ['-Dzookeeper.audit.impl.class=org.example.Mine', '-Dzookeeper.audit.enable=true', 'no Java classes'],
])('%s is refused with "%s"', (old, flag, text) => {
  const problems = problemsOf(() => start(old, flag)).join();
  expect(problems).toContain(text);
  expect(problems).not.toContain('hush');
});
