// The rule that a plan shows no protected value to other clients. A value is *protected* unless both its ACL and the
// access rules let everyone read it. The *audience* of a path stands for those whom the access rules let read it.

import { perms } from '@corral/protocol';
import { HistoryError } from '../archive.ts';
import type { NodeState } from '../nodes.ts';
import { grantedTo, holdOf, isMasked, isSameAcl, readingPerms } from './acls.ts';
import { inTurns, isRestore, listText, wantsWholeNode } from './goal.ts';
import type { Goal } from './goal.ts';

interface Write {
  readonly op: string;
  readonly path: string;
  readonly before: NodeState | undefined;
}

/** The causes of a refusal, with their texts. */
const causes = {
  acl: 'another ACL',
  mask: 'an ACL that may differ in its masked hashes',
  rules: 'other access rules',
};
type Cause = keyof typeof causes;

/** The message names no option, because each interface has its own. */
export class OtherReadersError extends HistoryError {
  /** True if it would suffice to give existing nodes the ACLs of their source. */
  readonly isOnlyAcls: boolean;

  constructor(paths: ReadonlyMap<Cause, readonly string[]>) {
    const texts = [...paths].map(([cause, list]) => `${causes[cause]} at ${listText(list)}`);
    super('conflict', `values that not everyone may read would get ${texts.join(', and ')}; nothing was changed`);
    this.isOnlyAcls = !paths.has('rules');
  }
}

export function hasProtectedValue({ data, acl, audience }: Pick<NodeState, 'data' | 'acl' | 'audience'>): boolean {
  const isPublic = audience === undefined && (grantedTo(acl, []) & perms.read) !== 0;
  return !isPublic && data !== null && data.length > 0;
}

/** Throws OtherReadersError if a step writes a protected value under another ACL or other access rules. */
export async function refuseOtherReaders(goal: Goal, steps: readonly Write[]): Promise<void> {
  if (goal.allowsOtherReaders === true) return;
  const paths = new Map<Cause, string[]>();
  await inTurns(steps, (step) => {
    const cause = step.op === 'create' || step.op === 'setData' ? causeOf(goal, step) : undefined;
    if (cause === undefined) return;
    if (paths.has(cause)) paths.get(cause)!.push(step.path);
    else paths.set(cause, [step.path]);
  });
  if (paths.size > 0) throw new OtherReadersError(paths);
}

function causeOf(goal: Goal, { path, before }: Write): Cause | undefined {
  const target = goal.targets.get(path)!;
  const { acl, audience } = target.node!;
  if (!hasProtectedValue(target.node!)) return undefined;
  if (audience !== undefined && audience !== goal.audiences?.get(path)) return 'rules';

  // A new node gets the ACL of its source. So does a whole one, and schedule.ts shuts out its other readers first.
  if (before === undefined || wantsWholeNode(target)) return undefined;
  const live = holdOf(before.acl)?.acl ?? before.acl;
  if (!isSameAcl(acl, live)) return 'acl';

  // Any client can claim a user's name, so masked hashes may hide another reader. But the only reader of a node that
  // the writer has read is the writer, and a restore compares a node with its own past.
  const readers = live.filter((entry) => (entry.perms & readingPerms) !== 0);
  return isMasked(live) && readers.length > 1 && !isRestore(goal) ? 'mask' : undefined;
}
