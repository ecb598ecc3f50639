// Globs and regular expressions for paths. They run on RE2, whose time is linear in the length of the path: with
// JavaScript's own engine, one pattern could stop the server for hours.

import { ProblemError } from '@corral/api';
import { baseName } from '@corral/protocol';
import { RE2JS } from 're2js';

export const patternLimits = {
  /** Maximum length of a path that patterns are matched against. */
  pathLengthMax: 1024,
  instructionsMax: 300,
  /** Limit on RE2 instructions times path length for one match (about 3 ms), because a match cannot be paused. */
  stepsMax: 80_000,
  /** Work limit for RE2's DFA, stricter than `stepsMax`: a DFA step costs five times as much until it is cached. */
  dfaStepsMax: 12_000,
  /** Limit on character classes with a wide range: each is one RE2 instruction, but can take ms to compile. */
  wideClassesMax: 4,
} as const;

export interface Pattern {
  matches(path: string): boolean;
  /** Size of the compiled RE2 program: the worst-case number of steps per character. */
  readonly instructions: number;
}

const wildcards = new Map([
  ['**/', '(?:.*/)?'],
  ['/**', '(?:/.*)?'],
  ['**', '.*'],
  ['*', '[^/]*'],
  ['?', '[^/]'],
]);

/**
 * Compiles a path glob. `*` and `?` match within one path element, `**` across elements; `/a/**` includes `/a`. A glob
 * without a slash is matched against the node's name.
 */
export function globOf(glob: string, ignoresCase = false): Pattern {
  const pieces = glob.split(/(\/\*\*$|\*\*\/|\*\*|\*|\?)/);
  const source = pieces.map((piece) => wildcards.get(piece) ?? RE2JS.quote(piece)).join('');
  const compiled = RE2JS.compile(source, flagsOf(ignoresCase));
  const subject = glob.includes('/') ? (path: string): string => path : baseName;
  const instructions = compiled.programSize();
  const matches = (text: string): boolean =>
    suitsDfa(instructions, text) ? compiled.testExact(text) : compiled.matcher(text).matches();
  return { matches: (path) => matches(subject(path)), instructions };
}

const flagsOf = (ignoresCase: boolean): number => (ignoresCase ? RE2JS.CASE_INSENSITIVE : 0);

/** True if the match is small enough for RE2's DFA, which `test` methods use and a `matcher` does not. */
const suitsDfa = (instructions: number, text: string): boolean =>
  instructions * text.length <= patternLimits.dfaStepsMax;

/** The longest path that can be matched within `stepsMax`, given the total size of the patterns. */
export const pathLengthMaxFor = (instructions: number): number =>
  Math.min(patternLimits.pathLengthMax, Math.floor(patternLimits.stepsMax / instructions));

/** Counts the character classes that are slow to compile: Unicode properties, and wide ranges with (?i). */
function wideClassesIn(source: string, ignoresCase: boolean): number {
  const folds = ignoresCase || /\(\?[a-zA-Z]*i/.test(source);
  return source.match(folds ? /\\[pP]|-\P{ASCII}|-\\x\{/gu : /\\[pP]/g)?.length ?? 0;
}

/** Throws ProblemError when the expression is invalid or too large. */
export function regexOf(source: string, ignoresCase = false): Pattern {
  const refusal = (why: string): ProblemError => new ProblemError('BadRequest', `query.regex: ${why}`);
  const tooLarge = 'the regular expression is too large; use * or + in place of counted repetitions';
  // Counted repetitions are expanded by the compiler, so estimate the size first. An empty \Q\E may follow a group.
  let size = source.length;
  for (const [, group, least, most] of source.matchAll(/(\)|\\E|)\{(\d+)(?:,(\d*))?\}/g)) {
    const count = Math.max(1, Number(least), Number(most ?? 0));
    size = group === '' ? size + count : size * count;
  }
  if (size > 4 * patternLimits.instructionsMax) throw refusal(tooLarge);
  if (wideClassesIn(source, ignoresCase) > patternLimits.wideClassesMax)
    throw refusal(
      `at most ${patternLimits.wideClassesMax} character classes of a regular expression may use \\p or a case-insensitive non-ASCII range`,
    );
  let compiled: RE2JS;
  try {
    compiled = RE2JS.compile(source, flagsOf(ignoresCase));
  } catch (error) {
    throw refusal((error as Error).message);
  }
  const instructions = compiled.programSize();
  if (instructions > patternLimits.instructionsMax) throw refusal(tooLarge);
  const matches = (path: string): boolean =>
    suitsDfa(instructions, path) ? compiled.test(path) : compiled.matcher(path).find();
  return { matches, instructions };
}

/** Builds the console.mask predicate: true if a glob matches the path, or the path is too long to match. */
export function maskOf(globs: readonly string[]): (path: string) => boolean {
  const patterns = globs.map((glob) => globOf(glob));
  return (path) => patterns.some((pattern) => path.length > patternLimits.pathLengthMax || pattern.matches(path));
}
