// The names of nodes that the caller of an admin command or of /metrics sees.

import { superSubjects } from '@corral/config';
import { allNames, isWhitelisted, noNames } from '@corral/member';
import type { Names, ServerStatus } from '@corral/member';
import { isLoopbackAddress } from '@corral/platform';
import { identitiesOf } from '@corral/security';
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
