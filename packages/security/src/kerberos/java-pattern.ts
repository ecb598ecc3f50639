// Translates a pattern of java.util.regex to JavaScript. A pattern decides a client's identity, so syntax without an
// exact equivalent is refused.

/** Character classes that Java limits to ASCII, or that JavaScript lacks. */
const classes = new Map(
  Object.entries({
    d: '0-9',
    w: String.raw`\w`,
    s: String.raw` \t-\r`,
    h: String.raw` \t\xa0\u1680\u180e\u2000-\u200a\u202f\u205f\u3000`,
    v: String.raw`\n-\r\x85\u2028\u2029`,
    Lower: 'a-z',
    Upper: 'A-Z',
    Alpha: 'a-zA-Z',
    Digit: '0-9',
    Alnum: 'a-zA-Z0-9',
    XDigit: '0-9a-fA-F',
    Punct: String.raw`\x21-\x2f\x3a-\x40\x5b-\x60\x7b-\x7e`,
    Graph: String.raw`\x21-\x7e`,
    Print: String.raw`\x20-\x7e`,
    Blank: String.raw` \t`,
    Space: String.raw` \t-\r`,
    Cntrl: String.raw`\x00-\x1f\x7f`,
    ASCII: String.raw`\x00-\x7f`,
  }),
);

const lineEnds = String.raw`\n\r\x85\u2028\u2029`;
const endOfLastLine = String.raw`(?=(?:\r\n|[${lineEnds}])?$)`;
const anchors: Partial<Record<string, string>> = { '\\A': '^', '\\z': '$', '\\Z': endOfLastLine, $: endOfLastLine };
const controls: Readonly<Record<string, number>> = { a: 7, t: 9, n: 10, f: 12, r: 13, e: 27 };

const escaped = (code: number): string => `\\u{${code.toString(16)}}`;
const anyExcept = (set: string): string => `(?:(?!${set})[^])`;

/** Returns the source of an equivalent RegExp with the flag `u`, and with the same groups. Throws if there is none. */
export const javaPattern = (source: string): string => new Translation(source).result();

class Translation {
  #rest: string;
  #ignoresCase = false;
  /** The value of `#ignoresCase` outside each open group. */
  readonly #outer: boolean[] = [];

  constructor(source: string) {
    const quote = (text: string): string =>
      text.replaceAll(/./gsu, (one) => `\\x{${one.codePointAt(0)!.toString(16)}}`);
    this.#rest = source.replaceAll(/\\Q(.*?)(?:\\E|$)|\\./gs, (all, text?: string) =>
      text === undefined ? all : quote(text),
    );
  }

  result(): string {
    let result = '';
    while (this.#rest !== '') result += this.#parenthesis() ?? this.#term();
    return result;
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    const found = pattern.exec(this.#rest) ?? undefined;
    this.#rest = this.#rest.slice(found?.[0].length ?? 0);
    return found;
  }

  #parenthesis(): string | undefined {
    if (this.#take(/^\)/)) {
      this.#ignoresCase = this.#outer.pop() ?? false;
      return ')';
    }
    const flag = this.#take(/^\(\?(-?)i([:)])(?![*+?{])/);
    const opening = flag ? (flag[2] === ':' ? '(?:' : '') : this.#take(/^\((\?(:|<?[=!]|<\w+>)|(?!\?))/)?.[0];
    if (opening) this.#outer.push(this.#ignoresCase);
    if (flag) this.#ignoresCase = flag[1] === '';
    return opening;
  }

  #term(): string {
    if (this.#rest.startsWith('(')) throw new Error(`the group or flag ${this.#rest.slice(0, 3)} is not supported`);
    const quantifier = this.#take(/^(?:[*+?]|\{\d+(?:,\d*)?\})([?+]?)/);
    if (quantifier?.[1] === '+')
      throw new Error(`the possessive ${quantifier[0]} is not supported here; remove its last +`);
    const operator = (quantifier ?? this.#take(/^(?:[|^${]|\\[AzZbB])/))?.[0];
    if (operator !== undefined) return anchors[operator] ?? operator;
    const reference = this.#ignoresCase ? undefined : this.#take(/^\\(?:[1-9]\d*|k<\w+>)/);
    if (reference) return reference[0];
    const one = this.#take(/^\./) ? `[^${lineEnds}]` : (this.#set() ?? this.#range(this.#character()));
    if (this.#take(/^\?\+/)) return `(?:${one}|(?!${one}))`;
    const possessive = this.#take(/^([*+]|\{\d+,\})\+/);
    return possessive ? `${one}${possessive[1]}(?!${one})` : one;
  }

  /** An expression that matches one character of a class; undefined if no class starts here. */
  #set(): string | undefined {
    if (this.#take(/^\[/)) return this.#brackets();
    const found = this.#take(/^\\(?:([dwshv])|p\{(.*?)\}|p(.))/i);
    if (found === undefined) return undefined;
    const set = `[${found[1] ? classes.get(found[1].toLowerCase()) : this.#property(found.at(2) ?? found[3])}]`;
    return /^\\[A-Z]/.test(found[0]) ? anyExcept(set) : set;
  }

  #property(name: string): string {
    // Java's versions disagree on these.
    if (this.#ignoresCase && /Lower|Upper|L[lut]$/.test(name))
      throw new Error(`\\p{${name}} is not supported with (?i)`);
    if (name.length > 1 && classes.has(name)) return classes.get(name)!;
    const category = /^(?:Is|gc=)?([CLMNPSZ][a-z]?)$|^Is(Alphabetic|Letter|Lowercase|Uppercase)$/.exec(name);
    if (category !== null) return `\\p{${category.at(1) ?? category[2]}}`;
    if (/^(Is|sc=|script=)\w+$/.test(name)) return `\\p{Script=${name.replace(/^Is|.*=/, '')}}`;
    throw new Error(`\\p{${name}} is not supported; list the characters in [...]`);
  }

  #brackets(): string {
    const isNegated = this.#take(/^\^/) !== undefined;
    const operands: string[][] = [[]];
    do {
      if (this.#rest === '') throw new Error('a [ is not closed');
      if (/^(&&&|\\v-)/.test(this.#rest)) throw new Error(`${this.#rest.slice(0, 3)} is ambiguous in [...]`);
      if (isNegated && /^(\[|&&)/.test(this.#rest))
        throw new Error('[ and && are not supported inside [^...], whose meaning changed in Java 9');
      if (this.#take(/^&&/)) operands.push([]);
      else operands.at(-1)!.push(this.#set() ?? this.#member());
    } while (!this.#take(/^\]/));
    if (operands.some(({ length }) => length === 0)) throw new Error('&& needs characters on both sides');
    // Use lookaheads, so that a failed match does not backtrack into members that overlap.
    const set = `(?:${operands.map((members) => `(?=${members.join('|')})`).join('')}[^])`;
    return isNegated ? anyExcept(set) : set;
  }

  #member(): string {
    const from = this.#character();
    return this.#range(from, this.#take(/^-(?=[^[\]])/) ? this.#character() : from);
  }

  /** Java ignores case only in ASCII. JavaScript's flag `i` would also take the Kelvin sign for a k. */
  #range(from: number, to = from): string {
    const range = `${escaped(from)}-${escaped(to)}`;
    const letters = this.#ignoresCase ? 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz' : '';
    const inRange = letters.replaceAll(new RegExp(`[^${range}]`, 'gu'), '');
    return `[${range}${inRange.toLowerCase()}${inRange.toUpperCase()}]`;
  }

  #character(): number {
    const hex = this.#take(/^\\(?:x\{\p{AHex}+\}|x\p{AHex}{2}|u(?![dD][89a-fA-F])\p{AHex}{4})/u);
    if (hex) return parseInt(hex[0].replace(/^..\{?/, ''), 16);
    const octal = this.#take(/^\\0([0-3][0-7]{2}|[0-7]{1,2})/);
    if (octal) return parseInt(octal[1], 8);
    const control = this.#take(/^\\([atnfre])/);
    if (control) return controls[control[1]];
    const plain = this.#take(/^\\([\W_])/u) ?? this.#take(/^([^\\])/u);
    if (plain === undefined) throw new Error(`the escape ${this.#rest.slice(0, 2)} is not supported here`);
    return plain[1].codePointAt(0)!;
  }
}
