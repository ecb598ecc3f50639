// Access rules in random runs: the documents that the warden writes, and their meaning, worked out the slow way.

import type { AccessDocument } from '@corral/core';
import type { Random } from '../base/random.ts';
import { digestOf } from '../machine/credentials.ts';
import type { Question } from './requests.ts';

export const rulesPath = '/zookeeper/access';

const ruledPaths = ['/v', '/v/a', '/v/a', '/v/b', '/v/a/x'];
const letters = ['', '', 'r', 'rw', 'cd', 'cdwa', 'cdrwa'];

/** Changes the rules below /v. Everything else stays open, for the other clients. */
export function drawRuling(random: Random, users: readonly string[]): Question[] {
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

/** Whether a document lets a user do what the letter stands for. */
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
