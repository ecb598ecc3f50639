// The scenario parser. Statements are separated by newlines or semicolons. `for NAME in ...` repeats the statements up
// to `end` for each value.

/** A scenario is invalid or exceeds a limit. */
export class ScenarioError extends Error {
  override readonly name = 'ScenarioError';
  readonly line: number;

  constructor(line: number, message: string) {
    super(line === 0 ? message : `line ${line}: ${message}`);
    this.line = line;
  }
}

export interface Statement {
  readonly kind: 'statement';
  readonly line: number;
  readonly text: string;
}

export interface Loop {
  readonly kind: 'loop';
  readonly line: number;
  readonly variable: string;
  /** The loop's values. `crash points` counts from 1 until an iteration's injected crash no longer fires. */
  readonly values: readonly string[] | 'crash points';
  readonly body: readonly Block[];
}

export type Block = Statement | Loop;

export interface Script {
  /** The leading comment, which describes the scenario. */
  readonly story: string;
  readonly blocks: readonly Block[];
}

/** Maximum number of values in the range of a `for` loop, such as `1..20`. */
const valuesMax = 1000;
const forUsage = 'for NAME in 1..20, for NAME in one two three, or for NAME in crash points';

export function readScript(text: string): Script {
  const lines = text.split(/\r?\n/);
  const story: string[] = [];
  for (const line of lines) {
    if (!line.startsWith('#')) break;
    story.push(line.replace(/^#\s?/, ''));
  }
  if (story.length === 0) throw new ScenarioError(1, 'a scenario begins with a comment (#) that describes it');
  const statements = lines.flatMap((line, index) => statementsOf(line, index + 1));
  const reader = { statements, at: 0 };
  const blocks = readBlocks(reader, undefined);
  return { story: story.join(' ').trim(), blocks };
}

/** The statements of one line, without its comment. */
export function statementsOf(line: string, number: number): Statement[] {
  const code = line.replace(/(^|\s)#.*$/, '');
  return code
    .split(';')
    .map((text) => text.trim().replace(/\s+/g, ' '))
    .filter((text) => text !== '' && !isFormat(text, number))
    .map((text) => ({ kind: 'statement', line: number, text }));
}

/** Recognizes the optional `format 1` version statement. Explorer URLs omit it, because older releases reject it. */
function isFormat(text: string, line: number): boolean {
  const format = /^format (\d{1,9})$/.exec(text)?.[1];
  if (format !== undefined && format !== '1')
    throw new ScenarioError(line, `the scenario has format ${format}; this release reads format 1`);
  return format !== undefined;
}

interface Reader {
  readonly statements: readonly Statement[];
  at: number;
}

function readBlocks(reader: Reader, opened: Statement | undefined): Block[] {
  const blocks: Block[] = [];
  while (reader.at < reader.statements.length) {
    const statement = reader.statements[reader.at++];
    if (statement.text === 'end') {
      if (opened === undefined) throw new ScenarioError(statement.line, '"end" without a "for"');
      return blocks;
    }
    blocks.push(/^for\b/.test(statement.text) ? readLoop(reader, statement) : statement);
  }
  if (opened !== undefined) throw new ScenarioError(opened.line, `"${opened.text}" has no "end"`);
  return blocks;
}

function readLoop(reader: Reader, statement: Statement): Loop {
  const { line, text } = statement;
  const match = /^for ([a-z]+) in (.+)$/.exec(text);
  if (match === null) throw new ScenarioError(line, `"${text}" is not a loop: expected ${forUsage}`);
  const [, variable, list] = match;
  const range = /^(\d+)\.\.(\d+)$/.exec(list);
  let values: Loop['values'];
  if (list === 'crash points') values = list;
  else if (range === null) values = list.split(' ');
  else {
    const [from, to] = [Number(range[1]), Number(range[2])];
    if (to < from || to - from >= valuesMax)
      throw new ScenarioError(line, `"${list}": a range must ascend and have 1 to ${valuesMax} values`);
    values = Array.from({ length: to - from + 1 }, (_, i) => String(from + i));
  }
  return { kind: 'loop', line, variable, values, body: readBlocks(reader, statement) };
}

/** Substitutes the value of each loop variable `$name` in a statement. */
export function withValues({ line, text }: Statement, values: ReadonlyMap<string, string>): Statement {
  const filled = text.replace(/\$([a-z]+)/g, (_, name: string) => {
    const value = values.get(name);
    if (value === undefined) throw new ScenarioError(line, `"$${name}" is not inside a loop over ${name}`);
    return value;
  });
  return { kind: 'statement', line, text: filled };
}
