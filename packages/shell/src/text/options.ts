// Parses options with the rules and messages of zkCli (Commons CLI): a single dash, short or long names, attached or
// separate values, and combined flags. No current Node library accepts this syntax.

import { ShellError } from './shell-error.ts';

export interface OptionTable {
  readonly [name: string]: 'flag' | 'value';
}

/** Mutually exclusive options. If `required` is set, one must be given, and it is the text of the error. */
export interface OptionGroup {
  readonly names: readonly string[];
  readonly required?: string;
}

export interface Parsed {
  /** The positional arguments. */
  readonly words: readonly string[];
  has(name: string): boolean;
  /** The value of the option's first occurrence on the command line. */
  value(name: string): string | undefined;
  values(name: string): readonly string[];
}

const parseError = (kind: string, text: string): ShellError =>
  new ShellError(`org.apache.commons.cli.${kind}Exception: ${text}`);

export function parseOptions(args: readonly string[], table: OptionTable, group?: OptionGroup): Parsed {
  const given = new Map<string, string[]>();
  const words: string[] = [];
  let open: string | null = null;
  let onlyWords = false;
  const start = (name: string): void => {
    if (open !== null) throw missing(open);
    const rival =
      group?.names.includes(name) === true ? group.names.find((n) => n !== name && given.has(n)) : undefined;
    if (rival !== undefined) throw taken(name, rival);
    if (!given.has(name)) given.set(name, []);
    if (table[name] === 'value') open = name;
  };
  const finish = (value: string): void => {
    given.get(open!)!.push(value);
    open = null;
  };
  for (const arg of args) {
    if (onlyWords || arg === '-' || !arg.startsWith('-') || (open !== null && !isOption(arg, table))) {
      if (open === null) words.push(arg);
      else finish(arg);
    } else if (arg === '--') onlyWords = true;
    else readOption(arg, table, start, finish);
  }
  if (open !== null) throw missing(open);
  if (group?.required !== undefined && !group.names.some((name) => given.has(name))) {
    throw parseError('MissingOption', `Missing required option: ${group.required}`);
  }
  return {
    words,
    has: (name) => given.has(name),
    value: (name) => given.get(name)?.[0],
    values: (name) => given.get(name) ?? [],
  };
}

const missing = (name: string): ShellError => parseError('MissingArgument', `Missing argument for option: ${name}`);
const taken = (name: string, rival: string): ShellError =>
  parseError(
    'AlreadySelected',
    `The option '${name}' was specified but an option from this group has already been selected: '${rival}'`,
  );

/** True if the argument is an option rather than a value. A negative number is a value. */
function isOption(arg: string, table: OptionTable): boolean {
  if (!Number.isNaN(Number(arg))) return false;
  const name = arg.slice(1).split('=', 1)[0];
  return Object.hasOwn(table, name) || Object.hasOwn(table, name.charAt(0));
}

function readOption(
  arg: string,
  table: OptionTable,
  start: (name: string) => void,
  finish: (value: string) => void,
): void {
  const name = arg.slice(1);
  if (Object.hasOwn(table, name)) return start(name);
  const unknown = parseError('UnrecognizedOption', `Unrecognized option: ${arg}`);
  const assignment = /^(.)=(.*)$/s.exec(name);
  if (assignment !== null) {
    if (table[assignment[1]] !== 'value') throw unknown;
    start(assignment[1]);
    return finish(assignment[2]);
  }
  for (let at = 0; at < name.length; at++) {
    if (!Object.hasOwn(table, name[at])) throw unknown;
    start(name[at]);
    if (table[name[at]] === 'value' && at + 1 < name.length) return finish(name.slice(at + 1));
  }
}
