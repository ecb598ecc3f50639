// The output of `corral doctor` for a running ensemble.

import { grouped } from '@corral/doctor';
import type { Checked, Finding } from '@corral/doctor';
import type { colorsFor } from '../../lib/verb.ts';

type Row = Pick<Finding, 'level' | 'text' | 'advice'> & Pick<Checked, 'check'> & Required<Pick<Finding, 'outcome'>>;

/** A check without findings has a row too, so that a script sees that it has run. */
export const rowsOf = (checked: readonly Checked[]): Row[] =>
  checked.flatMap(({ check, title, findings }): Row[] =>
    findings.length === 0
      ? [{ level: 'ok', text: `${title}: nothing found`, check, outcome: 'passed' }]
      : findings.map(({ level, text, advice, outcome }) => ({
          level,
          text: isSkipped({ level, outcome }) ? `${title}: ${text}` : text,
          ...(advice !== undefined && { advice }),
          check,
          outcome,
        })),
  );

const isSkipped = ({ level, outcome }: Pick<Row, 'level' | 'outcome'>): boolean =>
  level === 'ok' && outcome === 'unchecked';

/** The findings, then one line for the other checks that have passed, and one for each reason why some could not run. */
export function linesOf(checked: readonly Checked[], colors: ReturnType<typeof colorsFor>): string[] {
  const marks = { ok: colors.green('✔'), warning: colors.yellow('▲'), problem: colors.red('✖') };
  const shown = checked.flatMap(({ findings }) => findings).filter((one) => !isSkipped(one));
  const passed = checked.filter(({ findings }) => findings.length === 0).map(({ title }) => title);
  const skipped = checked.flatMap(({ title, findings }) =>
    findings.filter(isSkipped).map(({ text }) => [title, text] as const),
  );
  return [
    ...shown.flatMap(({ level, outcome, text, advice }) => [
      `${level === 'ok' && outcome === 'found' ? '•' : marks[level]} ${text}`,
      ...(advice === undefined ? [] : [colors.dim(`    ${advice}`)]),
    ]),
    ...(passed.length === 0 ? [] : [`${marks.ok} passed: ${passed.join(', ')}`]),
    ...grouped(skipped).flatMap(([text, titles]) => [`? ${text}`, colors.dim(`    ${titles.join(', ')}`)]),
  ];
}
