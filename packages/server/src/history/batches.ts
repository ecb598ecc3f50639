// Packs the steps of an undo or restore into transactions. Each operation expects the node version seen when planning.

import { openAcl, parentPath } from '@corral/protocol';
import { restoreChecks } from './nodes.ts';
import type { NodeState } from './nodes.ts';
import type { Plan, Step } from './plan.ts';

export interface Operation {
  readonly op: 'create' | 'setData' | 'setAcl' | 'delete' | 'check';
  readonly path: string;
  readonly node: Pick<NodeState, 'data' | 'acl' | 'kind' | 'ttlMs'>;
  /** The expected version; for setAcl, that of the ACL. */
  readonly version: number;
}

/** One transaction. A single operation is sent without a multi: it is a setAcl, or too large for one. */
export type Batch = readonly Operation[];

const operationsMax = 1000;
/** Covers the fixed fields of an operation in the request, the response and the log. */
const operationBytes = 100;
const empty: Operation['node'] = { data: null, acl: openAcl, kind: 'persistent', ttlMs: 0 };

/** An upper bound of an operation's size. */
export const sizeOf = ({ path, node: { data, acl } }: Operation): number =>
  acl.reduce((sum, { id }) => sum + 12 + Buffer.byteLength(`${id.scheme}${id.id}`), operationBytes) +
  Buffer.byteLength(path) +
  (data?.length ?? 0);

/** Yields groups of operations that must be in one transaction. */
function* groupsOf({ op, path, before, after }: Step): Generator<Operation[]> {
  if (op !== 'advanceSequence') {
    yield [{ op, path, node: after ?? empty, version: (op === 'setAcl' ? before?.aversion : before?.version) ?? -1 }];
    return;
  }
  const child = { path: `${path === '/' ? '' : path}/corral-restore-sequence`, node: empty, version: 0 };
  const pair = (['create', 'delete'] as const).map((kind) => ({ op: kind, ...child }));
  for (let sequence = before!.sequence; sequence < after!.sequence; sequence++) yield pair;
}

/** Redundant checks that mark a multi as a restore in the log. They check a node that its first operation needs. */
function markFor({ op, path }: Operation): Operation[] {
  const check = { op: 'check', path: op === 'create' ? parentPath(path) : path, node: empty, version: -1 } as const;
  return Array.from({ length: restoreChecks }, () => check);
}

export function* batchesOf({ steps }: Plan, bytesMax: number): Generator<Batch> {
  const total = (operations: Batch): number => operations.reduce((sum, one) => sum + sizeOf(one), 0);
  let batch: Operation[] = [];
  let bytes = 0;
  for (const step of steps) {
    for (const group of groupsOf(step)) {
      const size = step.op === 'setAcl' ? Infinity : total(group);
      if (batch.length > 0 && (bytes + size > bytesMax || batch.length >= restoreChecks + operationsMax)) {
        yield batch;
        batch = [];
      }
      if (batch.length === 0) {
        const mark = markFor(group[0]);
        bytes = total(mark);
        if (bytes + size <= bytesMax) batch = mark;
      }
      batch.push(...group);
      bytes += size;
    }
  }
  if (batch.length > 0) yield batch;
}
