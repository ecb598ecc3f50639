// Routing, escaping, formatting and translations.

import { readFileSync, readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { formatDuration } from './format.ts';
import { shortHosts } from './overview/hosts.ts';
import { alertText } from './overview/wording.ts';
import { language } from './preferences.ts';
import { link, parseRoute } from './router.ts';
import { adviceInChinese, reasonsInChinese } from './strings/alerts.ts';
import { splitCode } from './ui/prose.tsx';
import { visible } from './ui/safe.tsx';
import { timeTicks, valueTicks } from './ui/ticks.ts';

it('reads back any parameter of a link, and any address as some route', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme', minLength: 1 }), (path) => {
      expect(parseRoute(new URL(link('tree', { path }), 'http://a').hash)).toEqual({ page: 'tree', params: { path } });
      expect(parseRoute(path).page).toBeTypeOf('string');
    }),
  );
  expect(link('tree', { path: '/a/b', filter: '', all: false })).toBe('#/tree?path=/a/b');
});

it('makes hidden characters visible, and leaves the others', () => {
  expect(visible('a\u202eb\u200b\u001b\u0085\ud800\u{e0041}\n')).toBe(
    String.raw`a\u202eb\u200b\u001b\u0085\ud800\u{e0041}\u000a`,
  );
  expect(visible('中文 😀\n\tשלום', true)).toBe('中文 😀\n\tשלום');
});

it('writes a minute and more in two whole units', () => {
  language.value = 'en';
  expect([0.25, 1790, 59_990, 163_200, 119_700, 3_599_800, 3_900_000, 90_000_000].map(formatDuration)).toEqual([
    '0.25 ms',
    '1.79 s',
    '1 min',
    '2 min 43 s',
    '2 min',
    '1 h',
    '1 h 5 min',
    '1 d 1 h',
  ]);
});

it('gives every chart a few ticks that cover its values and lie within its time span', async () => {
  await fc.assert(
    fc.property(fc.double({ min: 0, max: 1e9, noNaN: true }), fc.integer({ min: 1e4, max: 864e5 }), (peak, span) => {
      const [levels, times] = [valueTicks(peak), timeTicks(18e11 - span, 18e11, 6)];
      expect(levels.at(-1)).toBeGreaterThanOrEqual(peak);
      expect(times.filter((time) => time < 18e11 - span || time > 18e11)).toEqual([]);
      expect([levels, times].filter(({ length }) => length < 2 || length > 7)).toEqual([]);
    }),
  );
});

it('defines each class in one style sheet, because the sheet of a page stays after the user has left it', () => {
  const directory = new URL('.', import.meta.url);
  const classes = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.css') && !file.startsWith('explorer'))
    .flatMap((file) => [...new Set(readFileSync(new URL(file, directory), 'utf8').match(/^\.[\w-]+(?= \{)/gm))]);
  expect(classes).toContain('.bars');
  expect(classes.filter((name, at) => classes.indexOf(name) !== at)).toEqual([]);
});

it('words an alert in Chinese, and takes no value for a placeholder', () => {
  const alert = { check: 'members', level: 'problem', text: 'English' } as const;
  const values = { id: 3, address: '{id}$&', state: 'unreachable', reason: 'constructor' };
  language.value = 'zh-CN';
  expect(alertText({ ...alert, kind: 'absent', values })[0]).toBe('服务器 3（{id}$&）无法连接：constructor');
  expect(alertText(alert)[0]).toBe('English');
  const advice = 'its machine is down, its process is paused, or a firewall drops the packets';
  expect(alertText({ ...alert, kind: 'absent', values, advice })[1]).toContain('防火墙');
  const differing = { key: 'tickTime', groups: '1000 on a:1; 2000 on b:1, c:1' };
  expect(alertText({ ...alert, kind: 'setting', values: differing })[0]).toContain('1000（a:1）；2000（b:1, c:1）');
});

it.each([
  'Change them with `corral access`.',
  '`corral cluster status` shows it, and `corral top` shows the load',
  'restrict the root: `corral acl set / ...`',
  'Try `corral --context prod lock /locks/demo -- sleep 60`',
  '用 `corral acl get <path>` 查看，或用 `--data-dir` 启动 `corral console`。',
  'Set `audit.enable=true`. Or run `corral rm -r PATH`.',
  'Corral reads /var/lib/corral data, and /a--b/c=d is a path',
])('finds the code in: %s', (marked) => {
  expect(splitCode(marked.replaceAll('`', '')).join('`')).toBe(marked);
});

it('shows every character of a sentence with code', async () => {
  const word = fc.constantFrom('corral', 'top', '--a', '--', '-s', 'a=b', '/', ' ', ' ', '`', '\n', '<b>', '.');
  await fc.assert(fc.property(fc.array(word), (words) => splitCode(words.join('')).join('') === words.join('')));
});

it.each([
  ['zk1:2181 zk2:2181', 'zk1 zk2'],
  ['127.0.0.1:2181 127.0.0.1:2182', '127.0.0.1:2181 127.0.0.1:2182'],
  ['10.1.0.5:2181 10.2.0.5:2181', '10.1.0.5 10.2.0.5'],
  ['zk.eu.prod.example.com:2181 zk.us.prod.example.com:2181', 'zk.eu zk.us'],
  ['zookeeper-production-eu-1a.corp:1 zookeeper-production-eu-1b.corp:1', '…-production-eu-1a …-production-eu-1b'],
  ['a-zookeeper-of-production:1 b-zookeeper-of-production:1', 'a-zookeeper-of-pr… b-zookeeper-of-pr…'],
  ['[2001:db8:85a3:8d3:1319::1]:1 [2001:db8:85a3:8d3:1319::2]:1', '…85a3:8d3:1319::1] …85a3:8d3:1319::2]'],
])('shortens the hosts %s', (addresses, names) => {
  expect(shortHosts(addresses.split(' ')).join(' ')).toBe(names);
});

it('has every text in Chinese', () => {
  const modules = import.meta.glob<Record<string, object>>('./strings/*.ts', { eager: true });
  const textsIn = (chosen: typeof language.value) => {
    language.value = chosen;
    return Object.values(modules).flatMap((module) =>
      Object.values(module).flatMap((table) => Object.values(table).map(String)),
    );
  };
  const [english, chinese] = [textsIn('en'), textsIn('zh-CN')];
  const sentences = chinese.filter((_, at) => /[a-z]+ [a-z]+ [a-z]+/.test(english[at]));
  expect(sentences.filter((text) => !/\p{Script=Han}/u.test(text))).toEqual([]);
});

it('keys the reasons and the advice in Chinese by texts that the server still has', () => {
  const directory = new URL('../../', import.meta.url);
  const filesOf = (dir: string) =>
    readdirSync(new URL(dir, directory), { recursive: true, encoding: 'utf8' }).map((file) => dir + file);
  const source = [
    'platform',
    'admin-client',
    'member',
    'doctor',
    'admin',
    'config',
    'security',
    'storage',
    'history',
    'server',
  ]
    .flatMap((name) => filesOf(`${name}/src/`))
    .filter((file) => /(?<!\.test)\.ts$/.test(file))
    .concat('cli/src/commands/console/survey.ts')
    .map((file) => readFileSync(new URL(file, directory), 'utf8'))
    .join('\n');
  // The server fills in numbers at run time.
  const keys = Object.keys({ ...reasonsInChinese, ...adviceInChinese });
  expect(keys.filter((reason) => !source.includes(reason.split(/\d/)[0]))).toEqual([]);
});
