// The writes of a run, and so the czxid and versions that each node has unless another client has changed it.

import { anyVersion, parentPath } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { holdOf } from './acls.ts';
import { unreadable } from './live-tree.ts';
import type { NodeStat } from './live-tree.ts';
import type { Plan, Step } from './plan.ts';
import type { Batch, Operation } from './requests.ts';

/** The node whose identity an operation depends on. */
export const subjectOf = ({ op, path }: Pick<Operation, 'op' | 'path'>): string =>
  op === 'create' ? parentPath(path) : path;

const updated = ({ czxid, version, aversion, sequence }: NodeStat, op: 'setData' | 'setAcl'): NodeStat => ({
  czxid,
  version: op === 'setData' ? (version + 1) | 0 : version,
  aversion: op === 'setAcl' ? (aversion + 1) | 0 : aversion,
  sequence,
});

export class Ledger {
  readonly done = new Set<Step>();
  /** The nodes that this run holds, with the ACLs that they return to. */
  readonly held = new Map<string, readonly Acl[]>();
  readonly #plan: Plan;
  readonly #changed = new Map<string, NodeStat | undefined>();

  constructor(plan: Plan) {
    this.#plan = plan;
  }

  get(path: string): NodeStat | undefined {
    return this.#changed.has(path) ? this.#changed.get(path) : this.#plan.live.get(path);
  }

  /** Accepts that another client has created or deleted a node. */
  adopt(path: string, stat: NodeStat | undefined): void {
    this.#changed.set(path, stat);
  }

  /** Adds the expected czxid and version to an operation. */
  guarded(operation: Operation): Operation {
    const { op } = operation;
    const stat = op === 'check' ? undefined : this.get(subjectOf(operation));
    if (stat === undefined) return operation;
    // The copy of a moved node would issue again any number that the source has issued since it was read.
    const sequence = op === 'delete' && this.#plan.goal.mode === 'move' ? stat.sequence : undefined;
    const version = op === 'setAcl' ? stat.aversion : stat.version;
    const isKnown = stat.czxid !== unreadable.czxid || version !== anyVersion;
    return { ...operation, czxid: stat.czxid, version: isKnown ? version : undefined, sequence };
  }

  /** Describes the change by another client that forbids an operation. `now` is the state of its subject. */
  conflict(operation: Pick<Operation, 'op' | 'path' | 'sequence'>, now: NodeStat | undefined): string | undefined {
    const { op, sequence = Infinity } = operation;
    const known = this.get(subjectOf(operation));
    if (known === undefined) return undefined;
    // Unless this run has locked itself out, the value would get an ACL that the plan has not seen.
    if (now === unreadable)
      return op === 'setData' && known !== unreadable && !this.#changed.has(operation.path)
        ? 'has a newer ACL'
        : undefined;
    if (now === undefined) return 'has been deleted';
    if (known === unreadable) return undefined;
    if (now.czxid !== known.czxid) return 'was deleted and created again';
    if (op === 'create' || op === 'advanceSequence') return undefined;
    if (now.aversion !== known.aversion) return 'has a newer ACL';
    if (now.sequence > sequence) return 'has had new children';
    return op === 'setAcl' || now.version === known.version ? undefined : 'has newer data';
  }

  committed(batch: Batch, zxid: number): void {
    const created = { czxid: zxid, version: 0, aversion: 0, sequence: 0 };
    for (const { op, path, node, step } of batch) {
      if (step !== undefined) this.done.add(step);
      if (op === 'create') this.#changed.set(path, created);
      else if (op === 'delete') this.#changed.set(path, undefined);
      else if (op === 'setData' || op === 'setAcl') this.#changed.set(path, updated(this.get(path)!, op));
      if (op !== 'create' && op !== 'setAcl') continue;
      const hold = holdOf(node.acl);
      if (hold === undefined) this.held.delete(path);
      else this.held.set(path, op === 'create' ? this.#plan.goal.targets.get(path)!.node!.acl : hold.acl);
    }
  }
}
