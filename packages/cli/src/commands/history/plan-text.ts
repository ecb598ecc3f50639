// Formats the steps of an undo or restore so that they fit on a screen.

import { outlineOf } from '@corral/history';
import type { Branch, Plan, Step } from '@corral/history';
import { baseName } from '@corral/protocol';
import type { Colors } from '../../lib/verb.ts';
import type { Chroot } from './source.ts';
import { changeLines } from './values.ts';

const linesMax = 12;
const shortListMax = 4;
/** The children that have no line of their own share one. */
const namesMax = 40;

export function shortList(rows: readonly string[], listsAll: boolean): readonly string[] {
  if (listsAll || rows.length <= shortListMax) return rows;
  return [...rows.slice(0, shortListMax - 1), `  ... ${rows.length - shortListMax + 1} more; --dry-run lists all`];
}

export const totalsText = (totals: Branch['totals']): string =>
  Object.entries(totals)
    .flatMap(([op, count]) => (count > 0 ? [`${count} ${op}`] : []))
    .join(', ');

function outlineLines(plan: Plan, chroot: Chroot): string[] {
  const outline = outlineOf(plan);
  const rows = outline.slice(0, linesMax).map(({ path, children, totals }) => {
    return `  ${chroot.shown(path)}${children > 1 ? ` (${children} children)` : ''}: ${totalsText(totals)}`;
  });
  const rest = outline.slice(linesMax);
  const names = rest.slice(0, namesMax).map(({ path, totals }) => `${baseName(path)} (${totalsText(totals)})`);
  if (rest.length > namesMax) names.push(`and ${rest.length - namesMax} more, none of them larger`);
  return rest.length === 0 ? rows : [...rows, `  also ${names.join(', ')}`];
}

export function* stepLines(plan: Plan, chroot: Chroot, colors: Colors, listsAll: boolean): Generator<string> {
  const { steps } = plan;
  const linesOf = (step: Step): string[] => changeLines(step, chroot.shown(step.path), colors);
  const isShort = steps.length === 1 || (steps.length <= linesMax && steps.flatMap(linesOf).length <= linesMax);
  if (isShort || listsAll) for (const step of steps) yield* linesOf(step);
  if (isShort) return;
  yield listsAll ? 'Steps per child:' : 'Steps per child (--dry-run lists each):';
  yield* outlineLines(plan, chroot);
  const overwriting = steps.filter(({ op }) => op !== 'create' && op !== 'advanceSequence');
  if (listsAll || overwriting.length === 0) return;
  const details = overwriting.slice(0, linesMax + 1).flatMap(linesOf);
  yield 'Steps that overwrite or delete:';
  yield* details.slice(0, linesMax);
  if (details.length > linesMax) yield '  ...';
}
