// The address of a server, as people and connection strings write it.

import type { Endpoint } from '@corral/client';

export const shown = ({ host, port }: Endpoint): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;
