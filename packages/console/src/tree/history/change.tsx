// One change of a node, past or planned.

import type { PastValue, RestorePlan } from '@corral/api';
import { operations, t } from '../../strings/history.ts';
import { Badge } from '../../ui/layout.tsx';
import { aclLines } from '../acl.tsx';
import { DataDiff, TextDiff } from '../data-diff.tsx';

type Change = RestorePlan['steps'][number];

const tones = { create: 'good', setData: 'accent', setAcl: 'accent', delete: 'bad', advanceSequence: 'plain' } as const;
const noData = { data: '', encoding: 'utf8' } as const;

export const Operation = ({ op }: Pick<Change, 'op'>) => <Badge tone={tones[op]}>{operations[op]}</Badge>;

/** The diff of the data or the ACL. */
export function ChangeDiff({ change: { op, before, after } }: { readonly change: Change }) {
  if (op === 'advanceSequence') return null;
  if (op === 'setAcl' && before && after) return <TextDiff before={aclLines(before.acl)} after={aclLines(after.acl)} />;
  const values = op === 'create' ? [after] : op === 'delete' ? [before] : [before, after];
  // Show a note instead of a diff if a value is masked or unreadable, because it would look empty.
  if (!values.every((value): value is PastValue => value !== null && !value.masked))
    return <p class="muted">{t.hidden}</p>;
  if (values.every(({ bytes }) => bytes === 0)) return null;
  const isTruncated = values.some(({ truncated }) => truncated);
  return (
    <>
      {isTruncated && <p class="muted">{t.truncated}</p>}
      {(!isTruncated || before?.data !== after?.data) && <DataDiff before={before ?? noData} after={after ?? noData} />}
    </>
  );
}
