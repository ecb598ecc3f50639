// Converts client histories to register operations per node, for the linearizability checker.

import { errorCodes } from '@corral/protocol';
import { twin } from './clients.ts';
import type { Done } from './clients.ts';
import { isSequential } from './recipe-client.ts';
import type { Operation } from '../checkers/linearizability.ts';

type Step = Operation['step'];

/**
 * Operations by path. Omits ephemeral and sequential nodes, which change without a request that names them, and reads
 * without a preceding sync, which may be stale.
 */
export function nodeHistories(histories: readonly (readonly Done[])[]): Map<string, Operation[]> {
  const byPath = new Map<string, Operation[]>();
  const add = (path: string, { client, calledAt, answeredAt, outcome }: Done, text: string, step: Step): void => {
    const operations = byPath.get(path) ?? [];
    byPath.set(path, operations);
    operations.push({ client, calledAt, answeredAt: outcome === 'unknown' ? Infinity : answeredAt, text, step });
  };
  for (const history of histories) {
    /** The last sync, by session. */
    const syncs = new Map<bigint, Done>();
    for (const done of history) {
      const { op, session, outcome } = done;
      if (op.kind === 'sync' && outcome === 'ok') syncs.set(session, done);
      const sync = syncs.get(session);
      if (op.kind === 'get') {
        const step = sync && stepOfRead(done);
        // A read after a sync may take effect at any time since the sync was sent.
        if (step)
          add(op.path, { ...done, calledAt: sync.calledAt }, `reads ${done.value ?? 'that it is not there'}`, step);
        continue;
      }
      const step = stepOfWrite(done);
      if (step === undefined) continue;
      const text = `${op.kind} ${'value' in op ? op.value : ''}`.trim() + (outcome === 'refused' ? ': refused' : '');
      for (const path of op.kind === 'multi' ? [op.path, op.path + twin] : [op.path]) add(path, done, text, step);
    }
  }
  for (const { op } of histories.flat()) if (op.kind === 'create' && op.ephemeral === true) byPath.delete(op.path);
  for (const path of byPath.keys()) if (isSequential(path)) byPath.delete(path);
  return byPath;
}

function stepOfRead({ outcome, error, value }: Done): Step | undefined {
  if (outcome === 'ok') return (node) => (node === value ? node : undefined);
  return error === errorCodes.NoNode ? isMissing : undefined;
}

const isMissing: Step = (node) => (node === null ? node : undefined);
const isThere: Step = (node) => (node === null ? undefined : node);

/** The effect of a write on a node's value; undefined if its reply says nothing about the node. */
function stepOfWrite({ op, outcome, error }: Done): Step | undefined {
  if (outcome === 'refused') {
    if (op.kind === 'multi' || op.kind === 'children') return undefined;
    return error === errorCodes.NoNode ? isMissing : error === errorCodes.NodeExists ? isThere : undefined;
  }
  const change = changeOf(op);
  if (change === undefined || outcome === 'ok') return change;
  // A write without a reply may have failed, which leaves the node unchanged.
  return (node) => {
    const changed = change(node);
    return changed === undefined ? node : changed;
  };
}

function changeOf(op: Done['op']): Step | undefined {
  switch (op.kind) {
    case 'create':
      if (op.ephemeral === true || op.sequential === true) return undefined;
      return (node) => (node === null ? op.value : undefined);
    case 'multi':
      return (node) => (node === null ? op.value : undefined);
    case 'set':
      return (node) => (node === null ? undefined : op.value);
    case 'delete':
      return (node) => (node === null ? undefined : null);
    default:
      return undefined;
  }
}
