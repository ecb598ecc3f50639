// The SASL mechanism of a command's connections.

import { digestMd5 } from '@corral/client';
import type { ClientOptions } from '@corral/client';
import { kerberos } from '@corral/client/kerberos';
import type { Target } from './target.ts';

export function saslOption(target: Pick<Target, 'sasl' | 'kerberos'>): Pick<ClientOptions, 'sasl'> {
  if (target.sasl !== undefined) return { sasl: digestMd5(target.sasl) };
  return target.kerberos === undefined ? {} : { sasl: kerberos(target.kerberos) };
}
