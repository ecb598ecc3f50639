// Lists the commands, settings and reference tables of a checkout as facts, one per line.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as Cli from '@corral/cli';
import type * as Member from '@corral/member';
import { run } from '../../harness/process.ts';
import { binOf, corral, literalDefault, load } from './checkout.ts';

export const matches = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map((match) => match[1] ?? match[0]);
const quoted = (text: string): string[] => matches(text, /`([^`]+)`/g);

/** A generated page. Another test keeps these pages equal to the code. */
const textOf = (checkout: string, page: string): string =>
  readFileSync(join(checkout, 'docs', 'reference', page), 'utf8');

const rows = (checkout: string, page: string): string[][] =>
  matches(textOf(checkout, page), /^\| ((?:`|-?\d).*) \|$/gm).map((row) => row.split(' | '));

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

function* settings(checkout: string): Generator<string> {
  for (const [names, fallback, kind, used, hot] of rows(checkout, 'settings.md')) {
    const subjects = quoted(names).map((spelling) => `setting ${spelling}`);
    yield* subjects;
    // The last table has the keys without effect.
    if (kind === undefined) continue;
    const [subject] = subjects;
    yield `${subject} defaults to ${literalDefault(fallback)}`;
    if (used === 'yes') yield `${subject} is used`;
    if (hot === 'yes') yield `${subject} is hot`;
    for (const unit of matches(kind, /\w*(?:seconds|minutes|hours|bytes)/g)) yield `${subject} is in ${unit}`;
    for (const choice of /^one of (.*)/.exec(kind)?.[1].split(', ') ?? []) yield `${subject} accepts ${choice}`;
  }
}

export async function* surface(checkout: string): AsyncGenerator<string> {
  const { exitCodes } = await load<typeof Cli>(checkout, 'cli');
  for (const [name, code] of Object.entries(exitCodes)) yield `exit code ${name}=${code}`;
  yield* commands(checkout, []);
  yield* settings(checkout);
  const { wordNames } = await load<typeof Member>(checkout, 'member');
  for (const word of wordNames) yield `word ${word}`;
  const values = readFileSync(join(checkout, 'deploy', 'helm', 'corral', 'values.yaml'), 'utf8');
  for (const name of matches(values, /^(\w+):/gm)) yield `chart value ${name}`;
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
