// Finds the setups of revocation lists that lock clients out, or that admit a revoked certificate.

import { basename, dirname, join, resolve } from 'node:path';
import { ConfigError } from '@corral/config';
import type { TlsSettings } from '@corral/config';
import { lockoutOf, parseCrls } from './crl-file.ts';
import type { RevocationList } from './revocation-list.ts';
import { publicKeyOf } from './revocation-list.ts';
import type { TlsContext } from './tls-context.ts';
import type { WatchedFiles } from './watched-files.ts';

export interface TlsProblem {
  readonly text: string;
  /** True if nobody is admitted, or a revoked certificate is. */
  readonly isFailure: boolean;
}

type Watched = Pick<WatchedFiles<TlsContext>, 'value' | 'problem' | 'files'>;

export function revocationProblems(settings: TlsSettings, watched: Watched, now: number): TlsProblem[] {
  const { prefix, crlFile, clientAuth } = settings;
  // Members also check the certificates of those whom they call.
  if (clientAuth === 'none' && prefix !== 'ssl.quorum') return [];
  const ignored = ignoredRevocations(settings, watched).map((text) => ({ text, isFailure: true }));
  if (crlFile === undefined) return ignored;
  const { crls, authorities } = watched.value;
  const lockout = lockoutOf(crlFile, crls, authorities, now);
  if (lockout !== undefined) return [...ignored, { text: lockout.text, isFailure: lockout.isTotal }];
  const flawed = crls.flatMap(({ list, flaw }) =>
    flaw === undefined ? [] : { text: `${crlFile}: the revocation list of ${list.issuer} ${flaw}`, isFailure: false },
  );
  return [...ignored, ...flawed];
}

/** The list that `corral certs` and `corral init` write beside a CA. The name only finds it; its signature counts. */
function listBeside(trustStore: string | undefined): string[] {
  if (trustStore?.endsWith('ca.pem') !== true) return [];
  return [join(dirname(trustStore), basename(trustStore).replace(/ca\.pem$/, 'crl.pem'))];
}

function ignoredRevocations(settings: TlsSettings, { value, problem, files }: Watched): string[] {
  const { prefix, crlFile, trustStore, serverTrustStore } = settings;
  const others = listBeside(serverTrustStore ?? trustStore).filter((file) => resolve(file) !== resolve(crlFile ?? ''));
  const remedies = new Map(others.map((file) => [file, `set ${prefix}.crl.location to a file with that list`]));
  if (crlFile !== undefined && problem !== undefined) remedies.set(crlFile, 'the reload has failed');
  if (crlFile !== undefined && !files.includes(crlFile)) remedies.set(crlFile, 'reloading is off, so restart it');
  return [...remedies].flatMap(([file, remedy]) =>
    listsIn(file).some((list) => isIgnored(list, value))
      ? `this server accepts a certificate that ${file} revokes; ${remedy}`
      : [],
  );
}

function listsIn(file: string): RevocationList[] {
  try {
    return parseCrls(file);
  } catch (error) {
    if (error instanceof ConfigError) return [];
    throw error;
  }
}

function isIgnored(list: RevocationList, { crls, authorities: { trusted, own } }: TlsContext): boolean {
  const issuers = [...trusted, ...own.filter((one) => trusted.some((issuer) => one.checkIssued(issuer)))];
  if (!issuers.some((issuer) => list.claims(issuer) && list.isSignedWith(publicKeyOf(issuer)))) return false;
  const inUse = crls.map((crl) => crl.list).filter((other) => other.hasIssuerOf(list));
  if (inUse.some((other) => other.isNewerThan(list))) return false;
  return [...list.serials].some((serial) => !inUse.some(({ serials }) => serials.has(serial)));
}
