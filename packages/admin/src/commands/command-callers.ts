// Identifies the caller of an admin command, and words its refusal. status/authorization.ts decides.

import type { FastifyRequest } from 'fastify';
import type { FileAccess } from '@corral/admin-client';
import { adminAcceptsClients } from '@corral/config';
import type { Config } from '@corral/config';
import type { Credential, Right, ServerStatus } from '@corral/member';
import { trim } from '@corral/protocol';
import { tooManyGuesses } from '@corral/security';
import { arrivalOf } from '../common/arrival.ts';
import { callerAddressOf } from '../common/caller-address.ts';
import { fileAccessOf } from '../common/file-access.ts';
import { subjectAt } from '../common/https.ts';

export interface Caller {
  readonly authorization: string | undefined;
  readonly callerAddress: string;
  /** Subject of the caller's certificate. */
  readonly subject: string | undefined;
  readonly files?: FileAccess | undefined;
}

export interface Refused {
  readonly kind: 'refused';
  readonly status: number;
  readonly error: string;
  /** Why, and what works. It is a field of its own because programs compare `error` with Apache's texts. */
  readonly advice?: string;
}

export function callerOf(request: FastifyRequest, config: Config): Caller {
  const shown = { authorization: request.headers.authorization, files: fileAccessOf(request) };
  if (!adminAcceptsClients(config))
    return { ...shown, callerAddress: callerAddressOf(request, config), subject: subjectAt(request.socket) };
  const { address, subject } = arrivalOf(request, config);
  return { ...shown, callerAddress: address, subject };
}

function credentialOf({ authorization, callerAddress: address, subject, files }: Caller): Credential {
  // No web page can reach an admin socket, so the header is not needed there.
  const header = authorization ?? (files === undefined ? '' : 'ip');
  const [, scheme, credential] = /^([^ ]*)(.*)$/s.exec(trim(header))!;
  return { scheme, credential: trim(credential), address, subject, files };
}

/** All rights of a caller that has the `needed` one. A password that does not give it counts as a guess. */
export function admit(facts: ServerStatus, caller: Caller, needed: Right): readonly Right[] | Refused {
  const credential = credentialOf(caller);
  const { scheme, address, files } = credential;
  if (scheme === '') return refusal(facts.config, refusals.missing);
  // Other local users share the address, and must not lock out the owner of the files.
  const isGuess = (scheme === 'digest' || scheme === 'sasl') && files !== 'owner';
  if (isGuess && !facts.guesses.admits(scheme, address)) return refusal(facts.config, refusals.throttled);
  const rights = facts.authorize(credential);
  if (rights !== 'unknown' && rights.includes(needed)) return rights;
  if (isGuess) facts.guesses.count(scheme, address);
  return rights === 'unknown' ? refusal(facts.config, refusals.unknown) : denial(facts.config, needed);
}

export const isRefused = (result: readonly Right[] | Refused): result is Refused => 'kind' in result;

/** Undefined if the caller has the `needed` right. */
export function checkIdentity(facts: ServerStatus, caller: Caller, needed: Right): Refused | undefined {
  const result = admit(facts, caller, needed);
  return isRefused(result) ? result : undefined;
}

const refusals = {
  missing: {
    status: 401,
    error: 'Auth info is missing for the command',
    advice: 'send the header "Authorization: x509" with a certificate, or use the admin socket on this machine',
  },
  unknown: {
    status: 401,
    error: 'Not authenticated',
    advice:
      'the header Authorization has a wrong password or scheme; with a certificate, "Authorization: x509" is enough',
  },
  throttled: { status: 429, error: tooManyGuesses, advice: 'wait, or use a certificate without a password' },
} as const;

/** Their advice is about certificates. */
function refusal(config: Config, { advice, ...rest }: Omit<Required<Refused>, 'kind'>): Refused {
  return { kind: 'refused', ...rest, ...(adminAcceptsClients(config) && { advice }) };
}

function denial(config: Config, needed: Right): Refused {
  const isLevelEnough = (needed === 'inspect' || needed === 'change') && config.consoleMode !== 'off';
  const isForGroup = needed !== 'change' && needed !== 'restore';
  const ways = [
    adminAcceptsClients(config)
      ? 'use HTTPS with its certificate (X509AuthenticationProvider.superUser), such as admin.pem of corral init'
      : 'give its login, such as --auth digest:super:PASSWORD',
    ...(isLevelEnough ? ['give this caller the level admin in console.users'] : []),
    "run corral on the server's machine, as " +
      (isForGroup ? 'a user who can read the data files' : "the server's user or root"),
  ];
  const advice = `the ACL of / makes no administrator, and this command needs the superuser: ${ways.join('; or ')}`;
  return { kind: 'refused', status: 403, error: 'Not authorized', advice };
}
