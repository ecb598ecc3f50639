// The form of the tables. In a text, `$name` stands for a fact of the scene, and `$dir` for the caller's own directory.

import type { Until } from './probes.ts';
import type { Secret } from './secrets.ts';

export interface Attempt {
  /** A word, the path and query of a request, the arguments of a command, or a view of the console. */
  readonly text: string;
  /** The JSON body of a request, or the input of a command. */
  readonly body?: unknown;
  /** What the control must find. */
  readonly shows?: readonly Secret[];
  /** A refusal that the control gets too, after the attempt was understood. */
  readonly refused?: RegExp;
  /** What a stranger may get instead of a denial. */
  readonly forStrangers?: RegExp;
  /** Ends a stream, beside which the scene is stirred. */
  readonly until?: Until;
}

/** By the names in the product's own table. A text is the reason for making no attempt. */
export type Table = Readonly<Record<string, readonly Attempt[] | string>>;

export const attemptsIn = (row: Table[string]): readonly Attempt[] => (typeof row === 'string' ? [] : row);

export const finds = (text: string, ...shows: Secret[]): Attempt => ({ text, shows });
export const refused = (text: string, how: RegExp, body?: unknown): Attempt => ({ text, refused: how, body });

/** The same row for several names. */
export const each = (names: string, row: Table[string]): Table =>
  Object.fromEntries(names.split(/,\s*/).map((name) => [name, row]));

/** For those that need no argument, and of which not even the control learns a secret. */
export const plain = (names: string): Table => each(names, [finds('')]);
