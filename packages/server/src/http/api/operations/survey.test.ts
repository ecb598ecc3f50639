import { parseEnsembleConfig } from '@corral/protocol';
import { expect, it } from 'vitest';
import { healthOf } from '../../../cluster/members.ts';
import { Metrics } from '../../../metrics/registry.ts';
import type { ApiParts } from '../context/call.ts';
import { Survey } from './survey.ts';

const config = parseEnsembleConfig('server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2:observer');

it.each([
  ['leader', [2, 3], 'healthy'],
  ['leader', [2], 'degraded'],
  ['follower', [], 'healthy'],
])('without a plaintext client port, a %s with the learners %j reports %s', async (mode, sids, health) => {
  const learners = sids.map((sid) => ({ sid, isSynced: true, lastZxid: 1 }));
  const role = mode === 'leader' ? { state: 'leading', leader: 1 } : { state: 'following', leader: 2 };
  const facts = {
    config: {},
    metrics: new Metrics(),
    version: '3.9.5',
    ensemble: () => ({ sid: 1, config, learners, ...role }),
    serving: () => ({ serving: true }),
    mode: () => mode,
    lastZxid: () => 1,
  };
  const host = { engine: { inspect: () => ({ connections: new Set() }) } };
  expect(healthOf(await new Survey().status({ facts, host } as unknown as ApiParts))).toBe(health);
});
