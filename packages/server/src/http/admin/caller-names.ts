// The names of nodes that the caller of an admin command or of /metrics sees.

import { superSubjects } from '../../config/check-security.ts';
import type { Names } from '../../metrics/source.ts';
import { identitiesOf } from '../../security/x509.ts';
import type { ServerStatus } from '../../status/server-status.ts';
import { allNames, isWhitelisted, noNames } from '../../status/shown-names.ts';
import { isLoopbackAddress } from '../../util/addresses.ts';
import { admit, isRefused } from './command-callers.ts';
import type { Caller } from './command-callers.ts';

/** By the caller's address and certificate. It checks no password, because metrics may be served in the clear. */
export function namesWithoutLogin(
  facts: ServerStatus,
  { callerAddress: address, subject }: Pick<Caller, 'callerAddress' | 'subject'>,
  word?: string,
): Names {
  const { config } = facts;
  if (word !== undefined && isWhitelisted(config, word)) return allNames;
  const needsCertificate = config.clientPort === undefined && config['ssl.clientAuth'] === 'need';
  if (needsCertificate && subject === undefined && !isLoopbackAddress(address)) return noNames;
  return facts.namesOf([{ scheme: 'ip', id: address }, ...identitiesOf(subject, superSubjects(config))]);
}

/** One who may read the data files sees every name in them. */
export function namesWithLogin(facts: ServerStatus, caller: Caller, word?: string): Names {
  const rights = admit(facts, caller, 'inspect');
  return !isRefused(rights) && rights.includes('snapshot') ? allNames : namesWithoutLogin(facts, caller, word);
}
