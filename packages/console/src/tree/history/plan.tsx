// A plan of the subtree writer, for a restore, import, copy, move or delete.

import type { RestorePlan } from '@corral/api';
import { formatCount } from '../../format.ts';
import { operations, skipReasons, t } from '../../strings/history.ts';
import { Notice } from '../../ui/layout.tsx';
import { Safe } from '../../ui/safe.tsx';
import { Extent } from '../../ui/table.tsx';
import { ChangeDiff, Operation } from './change.tsx';

/** Paths are not decoded here, because /a%2Fb would read as /a/b. */
const pathLengthMax = 2000;

/** `isBrief` omits the data of deleted nodes. */
export function Steps({
  steps,
  totals,
  transactions,
  isBrief,
}: Pick<RestorePlan, 'steps' | 'totals' | 'transactions'> & { readonly isBrief?: boolean }) {
  const used = (Object.keys(totals) as (keyof typeof totals)[]).filter((op) => totals[op] > 0);
  const total = used.reduce((sum, op) => sum + totals[op], 0);
  return (
    <>
      {total > 1 && <strong>{used.map((op) => `${operations[op]}: ${formatCount(totals[op])}`).join(' · ')}</strong>}
      <ol class="revisions plan scroll" aria-label={t.steps} tabIndex={0}>
        {steps.map((step) => (
          <li>
            <div>
              <Operation op={step.op} />{' '}
              <code class="wraps">
                <Safe text={step.path} max={pathLengthMax} />
              </code>
            </div>
            {(total === 1 || (step.op !== 'create' && (step.op !== 'delete' || !isBrief))) && (
              <ChangeDiff change={step} />
            )}
          </li>
        ))}
      </ol>
      {total > steps.length && <Extent count={steps.length} total={total} />}
      <p class="muted">{transactions > 1 ? t.notAtomic(formatCount(transactions)) : t.atomic}</p>
    </>
  );
}

export function Skipped({
  skipped,
  skippedTotal,
  summary,
}: Pick<RestorePlan, 'skipped' | 'skippedTotal'> & { readonly summary: (count: string) => string }) {
  return (
    <Notice tone="warn">
      <details open={skippedTotal <= 3}>
        <summary>{summary(formatCount(skippedTotal))}</summary>
        {skipped.map(({ path, reason }) => (
          <div>
            <code>
              <Safe text={path} max={pathLengthMax} />
            </code>{' '}
            ({skipReasons[reason]})
          </div>
        ))}
      </details>
    </Notice>
  );
}
