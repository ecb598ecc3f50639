import { userInfo } from 'node:os';
import { delimiter, normalize, sep } from 'node:path';
import { expect, it } from 'vitest';
import { expand } from './jaas-properties.ts';
import { load, minimal } from './testing/loading.ts';

const location = '-Djava.security.auth.login.config=';

it.each([
  ['${user.home}${/}k', `${userInfo().homedir}${sep}k`],
  ['${user.name}${path.separator}${user.dir}', `${userInfo().username}${delimiter}${process.cwd()}`],
  ['${{a${b}}}${/}', '${{a${b}}}' + sep],
  ['$a${b', '$a${b'],
  ['${a{b}', undefined],
  ['${toString}', undefined],
])('expands %s as Java does', (text, expected) => {
  expect(expand(text)).toBe(expected);
});

it.each([
  [[`${location}\${user.home}/jaas`], `${userInfo().homedir}/jaas`],
  [[`${location}file:\${user.home}/jaas`, '-Duser.home=/zk'], '/zk/jaas'],
  [[`${location}file://\${user.home}/jaas`, '-Duser.home=/zk'], '/zk/jaas'],
])('expands the location in %j', (argv, expected) => {
  expect(normalize(load(argv).config.jaasFile!)).toBe(normalize(expected));
});

it('expands properties that are settings, and extra keys of zoo.cfg', () => {
  const text = '${zookeeper.snapCount} ${zookeeper.extra}';
  const files = { '/srv/zoo.cfg': `${minimal}extra=x`, '/jaas': text };
  const { config } = load(['zoo.cfg', `${location}/jaas`, '-Dzookeeper.snapCount=500'], files);
  expect(expand(text, config.jaasProperties)).toBe('500 x');
});
