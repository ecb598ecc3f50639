// The mode of a server, as the admin commands and the API name it.

import type { ZabNode } from '@corral/core';

export type ServerMode = 'standalone' | 'leader' | 'follower' | 'observer' | 'read-only' | 'looking';

const modes = {
  looking: 'looking',
  leaving: 'looking',
  leading: 'leader',
  following: 'follower',
  observing: 'observer',
} as const satisfies Record<ZabNode['state'], ServerMode>;

export function modeOf(zab: ZabNode): ServerMode {
  if (zab.isReadOnly) return 'read-only';
  return zab.isServing ? modes[zab.state] : 'looking';
}
