// Prints a sequence that servers answer differently as a script, and the command that plays it again.

import { mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Difference } from './compare.ts';
import type { Sequence, Step } from './steps.ts';

const longest = 1500;

/** One line for a step: connection, operation, arguments. */
function line({ s, op, parts, steps, ...fields }: Step): string {
  const list = Object.entries(fields).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  const inner = (parts ?? steps)?.map((part) => `\n         ${line(part)}`).join('') ?? '';
  return `${s === undefined ? '' : `[${s}] `}${op} ${list.join(' ')}${inner}`;
}

function script(steps: readonly Step[]): string {
  return steps.map((step, at) => `    ${String(at).padStart(2)} ${line(step)}`).join('\n');
}

/** Writes the sequence to a file for `REPLAY`, and returns the failure message. */
export function report({ seed, index, steps }: Sequence, difference: Difference): string {
  const directory = join(tmpdir(), 'corral-differential');
  mkdirSync(directory, { recursive: true });
  const file = join(directory, `${seed}-${index}.json`);
  writeFileSync(file, `${JSON.stringify({ found: difference.what, steps }, null, 2)}\n`);
  return [
    `${difference.what} differs at step ${difference.at ?? '?'} (root ${difference.base})`,
    `    ${difference.one}: ${difference.first.slice(0, longest)}`,
    `    ${difference.other}: ${difference.second.slice(0, longest)}`,
    script(steps),
    `    Run this test again with REPLAY=${file}, or unshrunk with REPLAY=${seed}:${index}`,
  ].join('\n');
}
