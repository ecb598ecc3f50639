// Assembles a JVM's options as Java does: from its command line, its own variables and argument files.

import type { JavaOption } from '@corral/config';
import { splitWords, whiteSpace } from '@corral/protocol';
import type { ProcessState } from '../lib/context.ts';
import { textOf, locate } from './files.ts';

/** The JVM reads the first two before its command line, and the last after it. */
export const jvmVariables = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS'];
export const optionVariables = [...jvmVariables, 'JAVA_OPTS', 'SERVER_JVMFLAGS', 'CLIENT_JVMFLAGS', 'JVMFLAGS'];

/** Splits like an unquoted shell variable, in which quotes are ordinary characters. */
export const splitFlags = (flags: string | undefined, where: string): JavaOption[] =>
  splitWords(flags ?? '').map((text) => ({ text, where }));

/** The system properties. Of two with one name, the later wins. */
export function propertiesOf(options: readonly JavaOption[]): Map<string, string> {
  const found = options.map(({ text }) => /^-D([^=]*)=?([^]*)/.exec(text)).filter((match) => match !== null);
  return new Map(found.map(([, key, value]) => [key, value]));
}

/** All options, lowest precedence first. */
export function expandOptions(
  commandLine: readonly JavaOption[],
  { env, cwd }: ProcessState,
  doubts: string[],
): JavaOption[] {
  const [tool, launcher, last] = jvmVariables.map((name) => splitQuoted(env[name] ?? '', name, doubts));
  const including =
    (prefix: string, split: typeof splitQuoted) =>
    (option: JavaOption): JavaOption[] => {
      if (!option.text.startsWith(prefix)) return [option];
      const file = locate(cwd, option.text.slice(prefix.length));
      const errors: string[] = [];
      const options = split(textOf(file, errors), file, errors);
      doubts.push(...errors.map((error) => `${option.where} names a file with further arguments: ${error}`));
      return options;
    };
  const launched = [...launcher, ...commandLine].flatMap(including('@', splitArgumentFile));
  return [...tool, ...launched, ...last].flatMap(including('-XX:VMOptionsFile=', splitQuoted));
}

function splitQuoted(source: string, where: string, doubts: string[]): JavaOption[] {
  const quoted = /"[^"]*"|'[^']*'/g;
  if (/["']/.test(source.replace(quoted, ''))) doubts.push(`${where} has an unmatched quote`);
  const words = source.match(new RegExp(`(?:"[^"]*"|'[^']*'|[^${whiteSpace}])+`, 'g')) ?? [];
  return words.map((word) => ({ text: word.replace(quoted, (part) => part.slice(1, -1)), where }));
}

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', f: '\f' };

/** An @file has comments. Its quotes end with the line, and allow escapes and continuation lines. */
function splitArgumentFile(source: string, where: string): JavaOption[] {
  const quoted = /(["'])((?:\\\n[ \t-\r]*|\\[^\r\n]|(?!\1)[^\r\n])*)\1?/g;
  const unquote = (_all: string, _quote: string, inner: string): string =>
    inner.replace(/\\\n[ \t-\r]*|\\(.)/gs, (_, code?: string) => escapes[code ?? ''] ?? code ?? '');
  const words = source.match(new RegExp(String.raw`#[^\r\n]*|(?:${quoted.source}|[^${whiteSpace}#])+`, 'g')) ?? [];
  return words.filter((word) => !word.startsWith('#')).map((word) => ({ text: word.replace(quoted, unquote), where }));
}
