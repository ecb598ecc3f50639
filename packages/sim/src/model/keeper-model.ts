// The reference model of ClickHouse Keeper's operations, on top of the tree model.

import type { Txn } from '@corral/core';
import { errorCodes } from '@corral/protocol';
import type { KeeperWrite, KeeperWrites, Read, Write } from './requests.ts';
import { mayUse, parentOf } from './tree-model.ts';
import type { Asker, ModelNode, Outcome, TreeModel } from './tree-model.ts';

const { BadVersion, NoAuth, NoNode, NodeExists, NotEmpty, RuntimeInconsistency } = errorCodes;

/** The parts that an operation logs, as `delete /a`, or its error. */
type Logged = string[] | number;

export function describeParts(txn: Txn): string {
  if (txn.kind === 'multi') return txn.parts.map(describeParts).join(', ');
  return txn.kind === 'error' ? `error ${txn.code}` : `${txn.kind} ${'path' in txn ? txn.path : ''}`;
}

/** Runs the request on the model, and returns the expected transaction in the form of `describeParts`. */
export function performKeeper(
  model: TreeModel,
  { parts }: KeeperWrites,
  asker: Asker,
  actual: readonly Outcome[],
): string {
  const hasFailed = actual.some(({ error }) => error !== 0);
  const logged: string[] = [];
  for (const [at, part] of parts.entries()) {
    const result = perform(model, part, asker, actual.at(hasFailed ? at : logged.length));
    if (typeof result === 'number') {
      model.undo();
      return parts.map((_, i) => `error ${i < at ? 0 : i === at ? result : RuntimeInconsistency}`).join(', ');
    }
    logged.push(...result);
  }
  return logged.join(', ');
}

function perform(model: TreeModel, part: Write | KeeperWrite, asker: Asker, actual?: Outcome): Logged {
  const unchanged = [`check ${part.path}`];
  const plain = (write: Write, ...ignored: number[]): Logged => {
    const { error, path } = model.write(write, asker, actual);
    if (error === 0) return [`${write.kind === 'set' ? 'setData' : write.kind} ${path}`];
    return ignored.includes(error) ? unchanged : error;
  };
  switch (part.kind) {
    case 'createIfNotExists':
      return plain({ ...part, kind: 'create' }, NodeExists);
    case 'tryRemove':
      return plain({ ...part, kind: 'delete' }, NoNode, BadVersion, NotEmpty);
    case 'checkNotExists': {
      const result = plain({ ...part, kind: 'check' });
      return result === NoAuth ? result : typeof result === 'number' ? unchanged : NodeExists;
    }
    case 'checkStat': {
      const result = plain({ ...part, kind: 'check' });
      return typeof result === 'number' || countsOf(model.at(part.path)!)[part.field] === part.count
        ? result
        : BadVersion;
    }
    case 'removeRecursive':
      return removeSubtree(model, part.path, part.limit, asker);
    default:
      return plain(part);
  }
}

const countsOf = ({ children, creates, aclVersion, value }: ModelNode) => ({
  numChildren: children.length,
  cversion: 2 * creates - children.length,
  aversion: aclVersion,
  dataLength: value.length,
});

function removeSubtree(model: TreeModel, top: string, limit: number, { user }: Asker): Logged {
  const parent = model.at(parentOf(top));
  if (!model.permits(user, 'd', top) || (parent !== undefined && !mayUse(parent, user))) return NoAuth;
  const paths = model.at(top) === undefined ? [] : [top];
  for (const path of paths) {
    const node = model.at(path)!;
    if (!model.permits(user, 'd', path) || !mayUse(node, user)) return NoAuth;
    if (paths.push(...node.children.map((name) => `${path}/${name}`)) > limit) return NotEmpty;
  }
  for (const path of paths.reverse()) model.remove(path);
  return [...paths.map((path) => `delete ${path}`), `check ${top}`];
}

/**
 * The expected result of a Keeper list request at `zxid`, as in `Reply.children`. Undefined if a child's ACL denies it.
 */
export function listEntries(model: TreeModel, user: string, { path, list }: Read, zxid: number): string[] | undefined {
  const entries: string[] = [];
  const { filter = 'all', withData = false } = list ?? {};
  for (const name of model.at(path, zxid)!.children) {
    const child = model.at(`${path}/${name}`, zxid)!;
    const isReadable = mayUse(child, user) && model.permits(user, 'r', `${path}/${name}`, zxid);
    if (!isReadable && (withData || filter !== 'all')) return undefined;
    if (filter === (child.owner === 0n ? 'ephemeral' : 'persistent')) continue;
    entries.push(withData ? `${name}=${child.value}@${child.mzxid}` : name);
  }
  return entries.sort();
}
