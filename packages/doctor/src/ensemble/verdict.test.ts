import type { ServerFacts } from '@corral/admin-client';
import { parseEnsembleConfig } from '@corral/protocol';
import { expect, it } from 'vitest';
import { clusterStatus } from './members.ts';
import { verdictOf } from './verdict.ts';

const absent = ['not serving', 'not asked', 'unreachable'] as const;

function factsOf(word: string): ServerFacts {
  const kind = absent.find((one) => one === word);
  if (kind !== undefined) return { kind, reason: word };
  const [mode, epoch] = word === 'old leader' ? ['leader', 1n] : [word, 2n];
  return { kind: 'serving', mode, zxid: epoch << 32n, clients: 0, latencyMs: null, version: null };
}

/** The members from `observersFrom` on are observers. */
function verdictOn(words: readonly string[], observersFrom = Infinity) {
  const typeOf = (at: number) => (at < observersFrom ? 'participant' : 'observer');
  const config = parseEnsembleConfig(words.map((_, at) => `server.${at + 1}=h${at}:1:2:${typeOf(at)}`).join('\n'));
  const seen = words.map((word, at) => ({ id: at + 1, address: `h${at}`, type: typeOf(at), facts: factsOf(word) }));
  return verdictOf(clusterStatus(seen, config), config);
}

it.each([
  ['leader,follower,follower,observer', 'healthy', 3],
  ['leader,follower,not asked', 'healthy', 2],
  ['follower,not asked,not asked', 'healthy', 1],
  ['leader,follower,unreachable', 'degraded', 2],
  ['leader,follower,read-only', 'degraded', 2],
  ['leader,follower,old leader', 'degraded', 2],
  ['not serving,follower,not asked', 'degraded', 1],
  ['leader,unreachable,unreachable', 'down', 1],
  ['leader,unreachable,unreachable,not asked', 'down', 1],
  ['unreachable,follower,follower', 'down', 2],
  ['unreachable,follower,follower,not asked', 'down', 2],
  ['not serving,not asked,not asked', 'down', 0],
  ['read-only,unreachable,unreachable', 'down', 0],
])('three voters with the states %s are %s', (words, state, up) => {
  expect(verdictOn(words.split(','), 3)).toMatchObject({ state, quorum: { up } });
});

it.each([
  ['standalone', 'healthy'],
  ['not serving', 'down'],
])('a single server that is %s is %s', (word, state) => {
  const status = clusterStatus([{ id: null, address: 'h', type: null, facts: factsOf(word) }], 'standalone');
  expect(verdictOf(status, undefined)).toEqual({ state, quorum: null });
});

it('no state of five voters serves without a quorum, or is healthy with a failed member', () => {
  const words = ['leader', 'follower', 'read-only', ...absent];
  let ensembles: string[][] = [[]];
  for (let size = 0; size < 5; size++) ensembles = ensembles.flatMap((some) => words.map((word) => [...some, word]));
  const wrong = ensembles.filter((members) => {
    const { state, quorum } = verdictOn(members);
    const mayServe = members.filter((word) => ['leader', 'follower', 'not asked'].includes(word)).length;
    return (state === 'down') !== quorum!.survives < 0 || mayServe < { healthy: 5, degraded: 3, down: 0 }[state];
  });
  expect(wrong).toEqual([]);
});
