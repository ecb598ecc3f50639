// Lists the exports, commands, settings and reference tables of a checkout as facts, one per line.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as Cli from '@corral/cli';
import type * as ServerPackage from '@corral/server';
import { run } from '../../harness/process.ts';
import { binOf, corral, entryPoints, literalDefault, load } from './checkout.ts';

export const matches = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map((match) => match[1] ?? match[0]);
const quoted = (text: string): string[] => matches(text, /`([^`]+)`/g);

/** The table rows of a generated page. Another test keeps these pages equal to the code. */
function rows(checkout: string, page: string): string[][] {
  const file = join(checkout, 'docs', 'reference', page);
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  return matches(text, /^\| ([`\d-].*) \|$/gm).map((row) => row.split(' | '));
}

async function* commands(checkout: string, path: string[]): AsyncGenerator<string> {
  const argv = [...path, '--help'];
  const help = ['server', 'cli'].includes(path[0])
    ? await run(process.execPath, [binOf(checkout), ...argv], { allowFailure: true })
    : (await corral(checkout, argv)).output;
  const name = ['corral', ...path].join(' ');
  const usage = /^Usage: .*/.exec(help)?.[0] ?? '';
  const most = matches(usage, /<|\[(?!options\])|\.\.\./g).length;
  for (let count = matches(usage, /</g).length; count <= most; count++) yield `${name} takes ${count} arguments`;
  for (const verb of matches(usage, /[\w-]+(?=\|)|(?<=\|)[\w-]+/g)) yield `${name} ${verb}`;
  // The commands of the zkCli shell.
  for (const [, verb, rest] of help.matchAll(/^(?:\t(\w+)|Options:) (.*)/gm))
    for (const flag of ['', ...matches(rest, /(?<!\w)--?\w[\w-]*/g)])
      yield [name, verb, flag].filter(Boolean).join(' ');
  const own = help.replace(/^Global Options:\n(.+\n)+|^Examples:[^]*/gm, '').replace(/\n {4,}/g, ' ');
  for (const [, term, text] of own.matchAll(/^ {2}(\S.*?)(?: {2,}(.*))?$/gm)) {
    const [word] = term.split(/[ |]/);
    const isFlag = word.startsWith('-');
    if (!isFlag && usage.endsWith('[command]') && word !== 'help') yield* commands(checkout, [...path, word]);
    for (const subject of isFlag ? matches(term, /(?<=^|, )-[\w-]+/g) : ['argument']) {
      if (isFlag) yield `${name} ${subject}${term.includes('<') ? ' VALUE' : ''}`;
      for (const value of matches(text ?? '', /default: (.*)\)$/g))
        yield `${name} ${subject} defaults to ${literalDefault(value)}`;
      for (const choice of matches(text ?? '', /(?<=choices: (?:"[^"]*", )*)"[^"]*"/g))
        yield `${name} ${subject} accepts ${choice}`;
    }
  }
}

async function* settings(checkout: string, recorded: string): AsyncGenerator<string> {
  const { loadConfig, ConfigError } = await load<typeof ServerPackage>(checkout, '@corral/server');
  const configWith = (spelling: string, value: string): string[] => {
    const isVariable = /^[A-Z\d_]+$/.test(spelling);
    const line = `${spelling}=${value}`;
    const file = `dataDir=/data\nclientPort=2181\n${/^\w/.test(spelling) ? line : ''}`;
    try {
      const { config, ignored } = loadConfig({
        argv: isVariable ? [] : ['/zoo.cfg', ...(spelling.startsWith('-') ? [line] : [])],
        env: isVariable ? { [spelling]: value } : {},
        cwd: '/',
        readFile: (path) => (path === '/zoo.cfg' ? file : undefined),
        listDir: () => [],
      });
      if (spelling && ignored.some(({ reason }) => reason.startsWith('unknown key'))) return [];
      const plain = (_: string, one: unknown): unknown =>
        one instanceof Set ? [...one] : typeof one === 'bigint' ? `${one}` : one;
      return Object.entries(config).map(([key, one]) => `${key}=${JSON.stringify(one, plain)}`);
    } catch (error) {
      if (error instanceof ConfigError) return [];
      throw error;
    }
  };
  // With a file, and without one: an empty variable counts as unset.
  const defaults = new Set([...configWith('', ''), ...configWith('ZOO_TICK_TIME', '')]);
  // The tree's limit follows the memory of the machine.
  for (const value of defaults) if (!value.startsWith('treeBytesMax=')) yield `setting default ${value}`;
  const trials = new Set(matches(recorded, /^setting (\S+=\S+) loads$/gm));
  for (const [names, , kind = '', , hot] of rows(checkout, 'settings.md')) {
    const spellings = quoted(names);
    if (hot === 'yes') yield `setting ${spellings[0]} is hot`;
    for (const unit of matches(kind, /\w*(?:seconds|minutes|hours|bytes)/g))
      yield `setting ${spellings[0]} is in ${unit}`;
    const samples = /^one of (.*)/.exec(kind)?.[1].split(', ') ?? (kind.includes('number') ? ['1', '7000'] : ['true']);
    if (kind === 'true or false') samples.push('false');
    for (const spelling of spellings) {
      yield `setting ${spelling}`;
      for (const sample of samples) trials.add(`${spelling}=${sample}`);
    }
  }
  for (const trial of trials) {
    const [spelling, sample] = trial.split('=');
    const values = configWith(spelling, sample);
    if (values.length > 0) yield* [`setting ${spelling}`, `setting ${trial} loads`];
    yield* values.filter((value) => !defaults.has(value)).map((value) => `setting ${trial} gives ${value}`);
  }
}

/** The settings in `recorded` are tried too, even if the reference no longer lists them. */
export async function* surface(checkout: string, recorded: string): AsyncGenerator<string> {
  // The vitest entry loads only inside vitest. Its declarations are compared like the others.
  for (const { name } of entryPoints(checkout).filter((entry) => !entry.name.endsWith('/vitest')))
    for (const [key, value] of Object.entries(await load<object>(checkout, name)))
      yield `export ${name} ${key}: ${typeof value}`;
  const { exitCodes } = await load<typeof Cli>(checkout, '@corral/cli');
  for (const [name, code] of Object.entries(exitCodes)) yield `exit code ${name}=${code}`;
  yield* commands(checkout, []);
  yield* settings(checkout, recorded);
  for (const [names] of rows(checkout, 'metrics.md')) yield* quoted(names).map((name) => `metric ${name}`);
  for (const [code, name] of rows(checkout, 'errors.md')) yield* quoted(name).map((one) => `error ${one}=${code}`);
  for (const [names, second] of rows(checkout, 'http-api.md'))
    yield* quoted(names).map((name) => `api ${name}${/^\w+$/.test(second) ? `: ${second}` : ''}`);
  for (const [names, aliases, methods, identity = ''] of rows(checkout, 'admin.md'))
    for (const name of quoted(names + aliases)) {
      yield* matches(methods, /GET|POST/g).map((method) => `admin ${method} ${name}`);
      if (identity === '') yield `admin ${name} needs no identity`;
    }
}
