// Requests that take the nodes of an aged start across their boundaries.

import type { Random } from '../base/random.ts';
import { oldPath, privatePath } from '../knobs/age.ts';
import type { Age } from '../knobs/age.ts';
import type { ModelRequest, Write } from './requests.ts';

export function drawAgedRequests(random: Random, { agedVersion }: Age, mayBePrivate: boolean): ModelRequest[] {
  const version = random.chance(50) ? -1 : (agedVersion + random.below(4)) | 0;
  const set: Write = { kind: 'set', path: oldPath, value: `${random.below(1000)}`, version };
  const create: Write = { kind: 'create', path: `${oldPath}/n`, value: '', mode: 'persistent', isSequential: true };
  const lock = `${oldPath}/lock`;
  return random.pick<ModelRequest[]>([
    [set, { ...set, version: -1 }],
    [{ kind: 'multi', parts: [set, { kind: 'check', path: oldPath, version: (agedVersion + 2) | 0 }] }],
    [version, -1].map((one) => ({ kind: 'setAcl', path: oldPath, isPrivate: false, version: one })),
    [create, create, { kind: 'children', path: oldPath, watch: true }],
    // An ACL that no other node has takes a new id each time.
    [1, 2].flatMap(() => [
      { kind: 'create', path: lock, value: '', mode: 'ephemeral', isPrivate: mayBePrivate },
      { kind: 'get', path: lock, watch: false },
      { kind: 'delete', path: lock, version: -1 },
    ]),
    [{ kind: 'get', path: mayBePrivate ? privatePath : oldPath, watch: false }],
  ]);
}
