// The versions of a node's data and ACL count through all 32 bits: from 0 to 2^31 - 1, and from -2^31 back to 0. So a
// node can be at -1, which in a request means "any version". ZooKeeper 3.10 skips -1, but may have stored it earlier.

/** In a request, it turns the version check off. */
export const anyVersion = -1;

/** One operation on the node of a conditional write. */
export interface ConditionalStep {
  readonly op: 'setData' | 'delete' | 'check';
  readonly version: number;
}

/**
 * The operations that write or delete a node only if it still has a version that was read. Several of them must be in
 * one multi. At -1, a setData takes the node to version 0, which the next operation can require. So a write then needs
 * the read permission too, and a delete the write permission.
 */
export function conditionalSteps(op: 'setData' | 'delete', version: number): readonly ConditionalStep[] {
  if (version !== anyVersion) return [{ op, version }];
  return [
    { op: 'setData', version: anyVersion },
    { op: op === 'delete' ? 'delete' : 'check', version: 0 },
  ];
}

/** No multi can contain setACL, so it has no conditional form at -1. */
export const unmatchableAclText =
  'the version of its ACL is -1, which no request can require; replace the ACL once without a condition';

/** A version that a node cannot reach soon from its present one, for a request that must fail. */
export const farVersion = (present: number): number => (present < 0 ? 2 ** 30 : -(2 ** 30));

/** True if one write can take a node from `before` to `after`, on any server. */
export const isNextVersion = (before: number, after: number): boolean =>
  after === ((before + 1) | 0) || (before === -2 && after === 0);
