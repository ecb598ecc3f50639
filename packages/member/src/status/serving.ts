// Decides readiness, for the health routes, the four-letter words and the HTTP API.

import type { Engine } from '@corral/core';
import type { Serving } from './server-status.ts';

export function servingOf(engine: Engine, state: 'starting' | 'serving' | 'stopping'): Serving {
  const { stall } = engine;
  if (engine.isHalted) return { serving: false, reason: 'the server has halted' };
  if (state !== 'serving') return { serving: false, reason: `the server is ${state}` };
  if (stall !== undefined) return { serving: false, reason: stall, stall: 'disk' };
  const lag = engine.isServing ? engine.zab?.local.pace.whyUnready : undefined;
  if (lag !== undefined) return { serving: false, reason: lag, stall: 'lag' };
  const serving = engine.isServing || engine.zab?.isReadOnly === true;
  return { serving, reason: serving ? '' : 'the server is looking for a leader' };
}
