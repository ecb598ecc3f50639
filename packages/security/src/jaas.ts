// Java's login configuration: `Section { module flag name="value" ...; ... };`. Errors name line and column, never the
// text, which may be a password.

import { isGarbled, notUtf8, splitLines } from '@corral/text';
import { unusable } from './watched-files.ts';

export interface LoginModule {
  readonly name: string;
  readonly options: ReadonlyMap<string, string>;
}

export type Jaas = ReadonlyMap<string, readonly LoginModule[]>;

/** As in Java's tokenizer, a single slash starts a comment too, EOF closes a comment, and a newline closes a string. */
const blank = /[\0- ]+|\/(?!\*)[^\r\n]*|\/\*[^]*?(?:\*\/|$)/y;
const wordOrText = /[\w\u00a0-\uffff$.*-]+|"(?:[^"\\\r\n]|\\[^\r\n])*["\r\n]/y;
const escapes: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

class Tokens {
  readonly #file: string;
  readonly #text: string;
  #at = 0;

  constructor(file: string, text: string) {
    this.#file = file;
    this.#text = text;
  }

  /** Consumes and returns the next token, if it matches. */
  take(pattern: RegExp): string | undefined {
    while (this.#match(blank) !== undefined);
    const [start, token] = [this.#at, this.#match(pattern)];
    if (token !== undefined && isGarbled(token)) this.fail(notUtf8, start);
    return token;
  }

  expect(pattern: RegExp, what: string): string {
    return this.take(pattern) ?? this.fail(`expected ${what}`);
  }

  value(what: string): string {
    const token = this.expect(wordOrText, what);
    if (!token.startsWith('"')) return token;
    return token
      .slice(1, -1)
      .replace(/\\([0-3]?[0-7]{1,2}|.)/gs, (_, code: string) =>
        /^[0-7]/.test(code) ? String.fromCharCode(parseInt(code, 8)) : (escapes[code] ?? code),
      );
  }

  fail(problem: string, at = this.#at): never {
    const lines = splitLines(this.#text.slice(0, at));
    const isEncoding = isGarbled(splitLines(this.#text)[lines.length - 1]);
    throw unusable(`${this.#file}:${lines.length}:${lines.at(-1)!.length + 1}`, isEncoding ? notUtf8 : problem);
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }
}

/** Parses the text of a JAAS file into its sections. Throws ConfigError on a syntax error. */
export function parseJaas(file: string, text: string): Jaas {
  const tokens = new Tokens(file, text);
  const sections = new Map<string, LoginModule[]>();
  while (tokens.take(/$/y) === undefined) {
    const name = tokens.value('the name of a section');
    if (sections.has(name)) tokens.fail('a section of this name exists already');
    const modules: LoginModule[] = [];
    tokens.expect(/\{/y, '{');
    while (tokens.take(/\}/y) === undefined) modules.push(readModule(tokens));
    tokens.expect(/;/y, '; after }');
    sections.set(name, modules);
  }
  return sections;
}

function readModule(tokens: Tokens): LoginModule {
  const name = tokens.value('a login module or }');
  tokens.expect(/("?)(required|requisite|sufficient|optional)\b\1/iy, 'required, requisite, sufficient or optional');
  const options = new Map<string, string>();
  while (tokens.take(/;/y) === undefined) {
    const option = tokens.value('an option or ;');
    tokens.expect(/=/y, '=');
    options.set(option, tokens.value('a value in double quotes'));
  }
  return { name, options };
}
