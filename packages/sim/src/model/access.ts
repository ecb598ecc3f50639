// Random access rules, and a naive reference implementation that evaluates them.

import type { AccessDocument } from '@corral/core';
import type { Random } from '../base/random.ts';
import { digestOf } from '../machine/credentials.ts';
import type { ModelRequest } from './requests.ts';

export const rulesPath = '/zookeeper/access';

const ruledPaths = ['/v', '/v/a', '/v/a', '/v/b', '/v/a/x'];
const letters = ['', '', 'r', 'rw', 'cd', 'cdwa', 'cdrwa'];

/** Picks a random change to the access rules for /v, the model clients' subtree. All other paths stay open. */
export function drawRuleChange(random: Random, users: readonly string[]): ModelRequest[] {
  if (random.chance(10)) return [{ kind: 'delete', path: rulesPath, version: -1 }];
  const role = () => ({
    members: users.filter(() => random.chance(60)).map((user) => `digest:${digestOf(user)}`),
    rules: Object.fromEntries(ruledPaths.filter(() => random.chance(35)).map((path) => [path, random.pick(letters)])),
  });
  const roles = { all: { members: ['world'], rules: { '/': 'cdrwa' } }, one: role(), two: role() };
  const node = { path: rulesPath, value: JSON.stringify({ enabled: random.chance(90), roles }) };
  return [
    { kind: 'set', ...node, version: -1 },
    { kind: 'create', ...node, mode: 'persistent' },
  ];
}

/** Evaluates the rules for one permission `letter` of `cdrwa`. The longest matching path prefix decides. */
export function isPermitted(document: string | undefined, user: string, letter: string, path: string): boolean {
  if (document === undefined) return true;
  const { enabled, roles } = JSON.parse(document) as AccessDocument;
  const rules = Object.values(roles)
    .filter(({ members }) => members.includes('world') || members.includes(`digest:${digestOf(user)}`))
    .flatMap((role) => Object.entries(role.rules))
    .filter(([prefix]) => prefix === '/' || `${path}/`.startsWith(`${prefix}/`));
  const longest = Math.max(...rules.map(([prefix]) => prefix.length));
  return !enabled || rules.some(([prefix, given]) => prefix.length === longest && given.includes(letter));
}
