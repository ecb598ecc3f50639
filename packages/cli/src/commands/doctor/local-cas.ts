// Finds the CAs of `corral certs` on this machine, so that doctor can tell whether the servers have their revocations.
// A server is compared only with a CA that it trusts, so a directory of another ensemble does no harm.

import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { LiveFacts } from '@corral/doctor';
import { readContexts } from '../../connection/contexts.ts';
import type { Target } from '../../connection/target.ts';
import type { Context } from '../../lib/context.ts';

type LocalCas = NonNullable<LiveFacts['localCas']>;

export async function localCas({ context: name }: Target, context: Context): Promise<LocalCas> {
  const { ca, cert } = (name === undefined ? undefined : (await readContexts(context)).contexts[name].tls) ?? {};
  const beside = [ca, cert].flatMap((file) => (file === undefined ? [] : dirname(file)));
  const candidates = [...beside, ...beside.map((dir) => join(dir, '../members')), 'certs'];
  const dirs = new Set(candidates.map((dir) => resolve(dir)).filter((dir) => existsSync(join(dir, 'issued.pem'))));
  return (await Promise.all([...dirs].map(caIn))).flat();
}

async function caIn(dir: string): Promise<LocalCas> {
  const { hashOfCas, readCertificates } = await import('@corral/security');
  const { revokedBy } = await import('@corral/authority');
  const { CaDirectory, readPem } = await import('../security/ca-directory.ts');
  const { caFile, crlFile } = new CaDirectory(dir);
  try {
    const serials = (await revokedBy(readPem(caFile), readPem(crlFile))) ?? [];
    return [{ file: crlFile, hash: hashOfCas(readCertificates({ file: caFile })), revoked: serials.length }];
  } catch {
    return []; // such as the directory of another user, which must not stop the diagnosis
  }
}
