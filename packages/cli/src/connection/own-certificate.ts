// Tells the user that the certificate of a saved context is about to expire, whatever server it connects to.

import { warningDays } from '@corral/security';
import type { Context } from '../lib/context.ts';
import { warn } from '../lib/user-input.ts';
import type { Target } from './target.ts';

const dayMs = 86_400_000;

export async function warnOfExpiry({ tls, context: name }: Target, context: Context): Promise<void> {
  const cert = typeof tls === 'object' ? tls.cert : undefined;
  if (typeof cert !== 'string' && !Buffer.isBuffer(cert)) return;
  const { X509Certificate } = await import('node:crypto');
  const end = new Date(new X509Certificate(cert).validTo);
  const leftMs = end.getTime() - Date.now();
  if (leftMs >= warningDays * dayMs) return;
  const state = `${leftMs > 0 ? 'expires' : 'expired'} at ${end.toISOString()}`;
  warn(context, `the certificate of the context "${name}" ${state}; get a new one`);
}
