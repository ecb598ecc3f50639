// Identifies the caller of an admin command, and words its refusal. status/authorization.ts decides.

import type { FastifyRequest } from 'fastify';
import { trim } from '@corral/protocol';
import { adminAcceptsClients } from '../../config/check-security.ts';
import type { Config } from '../../config/load.ts';
import { tooManyGuesses } from '../../security/login-throttle.ts';
import type { Authorization, Credential, ServerStatus } from '../../status/server-status.ts';
import { arrivalOf } from '../common/arrival.ts';
import { callerAddressOf } from '../common/caller-address.ts';
import { subjectAt } from '../common/https.ts';

export interface Caller {
  readonly authorization: string | undefined;
  readonly callerAddress: string;
  /** Subject of the caller's certificate. */
  readonly subject: string | undefined;
}

export interface Refused {
  readonly kind: 'refused';
  readonly status: number;
  readonly error: string;
  /** Why, and what works. It is a field of its own because programs compare `error` with Apache's texts. */
  readonly advice?: string;
}

type Verdict = Authorization | 'missing' | 'throttled';

export function callerOf(request: FastifyRequest, config: Config): Caller {
  const { authorization } = request.headers;
  if (!adminAcceptsClients(config))
    return { authorization, callerAddress: callerAddressOf(request, config), subject: subjectAt(request.socket) };
  const { address, subject } = arrivalOf(request, config);
  return { authorization, callerAddress: address, subject };
}

export function credentialOf({ authorization = '', callerAddress: address, subject }: Caller): Credential {
  const [, scheme, credential] = /^([^ ]*)(.*)$/s.exec(trim(authorization))!;
  return { scheme, credential: trim(credential), address, subject };
}

export function identify(facts: ServerStatus, caller: Caller): Verdict {
  const credential = credentialOf(caller);
  const { scheme, address } = credential;
  if (scheme === '') return 'missing';
  const hasPassword = scheme === 'digest' || scheme === 'sasl';
  if (hasPassword && !facts.guesses.admits(scheme, address)) return 'throttled';
  const verdict = facts.authorize(credential);
  if (hasPassword && verdict !== 'granted' && verdict !== 'console admin') facts.guesses.count(scheme, address);
  return verdict;
}

/** Undefined if the caller may run the commands that show no node data. */
export function checkIdentity(facts: ServerStatus, caller: Caller, command?: string): Refused | undefined {
  const verdict = identify(facts, caller);
  if (verdict === 'granted' || verdict === 'operator' || verdict === 'console admin') return undefined;
  return refusalOf(verdict, facts.config, command);
}

const needsSuperuser =
  'this command needs the superuser: use HTTPS with its certificate (X509AuthenticationProvider.superUser), ' +
  'such as admin.pem of corral init';

const needsAdministrator =
  'with admin.certificates=clients, the ACL of / makes no administrator: use HTTPS with the certificate of the ' +
  'superuser, such as admin.pem of corral init, or give this caller the level admin in console.users';

const refusals = {
  missing: {
    status: 401,
    error: 'Auth info is missing for the command',
    advice: 'send the header "Authorization: x509" with a certificate, or "Authorization: ip" from this machine',
  },
  unknown: {
    status: 401,
    error: 'Not authenticated',
    advice:
      'the header Authorization has a wrong password or scheme; with a certificate, "Authorization: x509" is enough',
  },
  operator: { status: 401, error: 'Not authenticated', advice: needsSuperuser },
  'console admin': { status: 403, error: 'Not authorized', advice: needsSuperuser },
  denied: { status: 403, error: 'Not authorized', advice: needsAdministrator },
  reader: { status: 403, error: 'Not authorized', advice: needsAdministrator },
  throttled: { status: 429, error: tooManyGuesses, advice: 'wait, or use a certificate without a password' },
} as const;

/** These show or replace all data, so the level admin is not enough. */
export const superuserCommands: ReadonlySet<string> = new Set(['snapshot', 'stored_snapshots', 'txn_log', 'restore']);

export function refusalOf(verdict: Exclude<Verdict, 'granted'>, config: Config, command = ''): Refused {
  const { status, error, advice: usual } = refusals[verdict];
  const isLevelUseless = superuserCommands.has(command) || config.consoleMode === 'off';
  const advice = usual === needsAdministrator && isLevelUseless ? needsSuperuser : usual;
  return { kind: 'refused', status, error, ...(adminAcceptsClients(config) && { advice }) };
}
