// Ensemble configurations for tests.

import { parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';

/** A configuration with the voters 1..voters and, after them, observers. */
export function configOf(voters: number, observers = 0, version = 0): EnsembleConfig {
  const lines = Array.from({ length: voters + observers }, (_, i) => memberLine(i + 1, i < voters));
  return parseEnsembleConfig([...lines, `version=${version.toString(16)}`].join('\n'));
}

export const memberLine = (sid: number, isVoter = true): string =>
  `server.${sid}=h${sid}:${2000 + sid}:${3000 + sid}:${isVoter ? 'participant' : 'observer'}`;
