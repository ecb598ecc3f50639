// The sizing guide's formula for the memory of a tree. It depends on the content alone, so every member counts the
// same, and a delete lowers the count at once.

import type { Acl } from '@corral/protocol';

/** The cost of a node besides its path and data. */
export const nodeBytes = 200;

/** The cost of a distinct ACL. Its text is stored twice: in the entries, and in the key of the table. */
export const aclBytes = (acl: readonly Acl[]): number =>
  acl.reduce((sum, { id }) => sum + 150 + 2 * (id.id?.length ?? 0), 400);
