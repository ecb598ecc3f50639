// Authenticates a caller by socket, certificate, Authorization header or login cookie.

import { createHash } from 'node:crypto';
import { ProblemError, capabilities } from '@corral/api';
import type { Credentials, Me, Route } from '@corral/api';
import { adminAcceptsClients, superSubjects } from '@corral/config';
import type { AuditEvent, Identity } from '@corral/core';
import { isAdmitted } from '@corral/member';
import type { EngineHost, ServerStatus } from '@corral/member';
import { errorCodes } from '@corral/protocol';
import { identitiesOf, tooManyGuesses } from '@corral/security';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { isFromBrowser } from '../../common/cross-site.ts';
import { channelOf } from './channel.ts';
import type { Channel } from './channel.ts';
import { CredentialCheck, isLink, linkIdentity } from './credentials.ts';
import { Logins } from './logins.ts';
import type { Login } from './logins.ts';
import { Policy, nameOf, noCapabilities } from './policy.ts';
import type { Capabilities } from './policy.ts';

const identitiesMax = 16;
/** ZooKeeper's schemes in an Authorization header. A header with another scheme may be meant for a proxy. */
const zooKeeperSchemes = /^(ip|x509|sasl|digest(?! +username="))( |$)/i;

const superuserAdvice = "that needs the superuser's login, console.token, or the level admin in console.users";

const certificateAdvice =
  "with admin.certificates=clients, that needs the superuser's certificate, or the level admin in console.users";

const loginAdvice = 'log in with POST /api/v1/login, or send the header Authorization';

export interface Caller extends Channel {
  readonly identities: readonly Identity[];
  /** The identities as they may be shown: without the hashes of passwords. */
  readonly names: readonly Identity[];
  readonly login: Login | undefined;
  /** The caller's API capabilities. Evaluated on each call, so that an open event stream notices revoked access. */
  can(): Capabilities;
  /** True for an administrator, even if `console.mode` forbids changes. */
  isAdministrator(): boolean;
  /** True for an administrator, and for a caller that may take backups if it can read every node. */
  oversees(): boolean;
  /** The caller's first recognized identity, as `scheme:id`. Undefined for a local caller without a login. */
  account(): string | undefined;
  /** Advice on becoming an administrator. */
  readonly adminAdvice?: string | undefined;
  /** Why the caller may neither read nor write, if it lacks the scheme that the server requires of all clients. */
  readonly schemeAdvice?: string | undefined;
  /** The same as data. */
  readonly admission?: Me['admission'];
}

/** The part of a caller that routes and topics check. */
export interface Authorized extends Pick<
  Caller,
  'identities' | 'can' | 'isAdministrator' | 'account' | 'adminAdvice' | 'schemeAdvice'
> {
  /** How to get a missing capability, if not from the server's settings. */
  readonly advice?: string;
}

interface CallerParts {
  readonly facts: ServerStatus;
  readonly host: EngineHost;
  readonly audit: ((event: AuditEvent) => void) | undefined;
}

export const isLoggedIn = ({ identities }: Authorized): boolean =>
  identities.some((one) => one.scheme !== 'ip' && !isLink(one));

/** The error for a caller that lacks the capability a route or topic needs; otherwise undefined. */
export function refusalFor(caller: Authorized, needs: Route['needs']): ProblemError | undefined {
  if (needs === 'nothing') return undefined;
  const can = caller.can();
  if (can[needs]) return undefined;
  if (!can.read && !isLoggedIn(caller)) return new ProblemError('LoginRequired', caller.schemeAdvice ?? loginAdvice);
  return new ProblemError('Forbidden', `this caller may not ${capabilities[needs]}; ${adviceFor(caller, needs)}`);
}

function adviceFor(caller: Authorized, needs: keyof Capabilities): string {
  if (caller.advice !== undefined) return caller.advice;
  if (caller.schemeAdvice !== undefined && (needs === 'read' || needs === 'write')) return caller.schemeAdvice;
  if (needs === 'write') return 'set console.mode=write, or name it in console.users';
  return (caller.isAdministrator() ? undefined : caller.adminAdvice) ?? 'see console.users';
}

/** Only a password of a required scheme helps: no login proves a certificate or a Kerberos ticket. */
function schemeAdviceOf({ schemes, logins }: NonNullable<Me['admission']>): string {
  const way = logins.some((login) => schemes.includes(login))
    ? loginAdvice
    : 'no password or token gives one, so use corral console or the command line with a context that has it';
  const names = schemes.map((scheme) => (scheme === 'x509' ? 'x509 (a client certificate)' : scheme));
  return `this server requires of every client an identity of the scheme ${names.join(' or ')}; ${way}`;
}

const hashOf = (credentials: Credentials): string =>
  createHash('sha256').update(JSON.stringify(credentials)).digest('base64');

const lacksLink = ({ needsLink }: Channel, identities: readonly Identity[]): boolean =>
  needsLink && !identities.some(isLink);

export class Callers {
  readonly credentials: CredentialCheck;
  readonly logins: Logins;
  readonly #parts: CallerParts;
  readonly #policy: Policy;
  /** A request is authenticated once: that counts a guess, and uses up a one-time token. */
  readonly #identified = new WeakMap<FastifyRequest, Caller>();

  constructor(parts: CallerParts) {
    this.#parts = parts;
    this.#policy = new Policy(parts.facts.config);
    this.logins = new Logins(parts.facts.config.consoleLinkPort);
    this.credentials = new CredentialCheck(parts.facts.config, parts.host);
  }

  /**
   * Authenticates the caller. Throws if the request used an insecure channel, has wrong credentials, or may be forged.
   */
  identify(request: FastifyRequest, isLoggingIn: boolean): Caller {
    const caller = this.#identified.get(request) ?? this.#identify(request, isLoggingIn);
    this.#identified.set(request, caller);
    return caller;
  }

  #identify(request: FastifyRequest, isLoggingIn: boolean): Caller {
    const channel = channelOf(request, this.#parts.facts.config);
    const { authorization } = request.headers;
    const found = this.logins.of(request);
    const login = lacksLink(channel, found?.identities ?? []) ? undefined : found;
    const withoutHeader = this.#callerOf(channel, login?.identities ?? [], login);
    if (authorization === undefined) return withoutHeader;
    if (zooKeeperSchemes.test(authorization)) return this.#byHeader(channel, authorization, false);
    if (login !== undefined) return withoutHeader;
    const mayBeForProxy = isLoggingIn || isFromBrowser(request.headers);
    try {
      return this.#byHeader(channel, authorization, mayBeForProxy);
    } catch (error) {
      if (mayBeForProxy && error instanceof ProblemError) return withoutHeader;
      throw error;
    }
  }

  #byHeader(channel: Channel, authorization: string, mayBeForProxy: boolean): Caller {
    const credentials = this.credentials.inHeader(authorization);
    const authenticated =
      credentials === undefined ? [] : this.#authenticate(this.#callerOf(channel, []), credentials, mayBeForProxy);
    return this.#callerOf(channel, authenticated, undefined, true);
  }

  /** Adds the authenticated identities to the caller's login, and sets the cookie. */
  logIn(caller: Caller, credentials: Credentials, reply: FastifyReply): Caller {
    const all = [...(caller.login?.identities ?? []), ...this.#authenticate(caller, credentials)];
    const identities = [...new Map(all.map((one) => [nameOf(one), one])).values()];
    if (identities.length > identitiesMax)
      throw new ProblemError('TooManyRequests', `a login has at most ${identitiesMax} identities; log out first`);
    const holder = this.#callerOf(caller, identities).account();
    const login = this.logins.begin({ identities, holder }, caller.login, reply, caller.isSecure);
    const after = this.#callerOf(caller, identities, login);
    this.#audit(after, 0);
    return after;
  }

  logOut(caller: Caller, reply: FastifyReply): Caller {
    if (caller.login !== undefined) this.logins.end(caller.login, reply);
    return this.#callerOf(caller, []);
  }

  #authenticate(caller: Caller, credentials: Credentials, mayBeForProxy = false): readonly Identity[] {
    // This token is too long to guess, so it is not throttled. Without it, no password is even checked.
    if (this.credentials.provesLink(credentials)) return [linkIdentity];
    if (lacksLink(caller, caller.identities))
      throw new ProblemError('AuthFailed', 'open the link that this server printed at its last start; see docker logs');
    const { guesses } = this.#parts.facts;
    // Count failed proxy tokens separately: a proxy may send a new one per request, which must not lock the login form.
    const scheme = mayBeForProxy && credentials.scheme === 'token' ? 'proxy-token' : credentials.scheme;
    if (!guesses.admits(scheme, caller.address)) throw new ProblemError('TooManyRequests', tooManyGuesses);
    const authenticated = this.credentials.authenticate(credentials);
    const view = this.#parts.host.engine.inspect();
    const isKnown = (identity: Identity): boolean => this.#policy.knows(view, identity);
    if (authenticated?.some(isKnown) === true) return authenticated;
    // Only a znode's ACL can validate this digest password, so count it as a possible guess.
    if (authenticated !== undefined && (caller.isLocal || caller.identities.some(isKnown))) {
      guesses.countOnce(scheme, authenticated[0].id, caller.address);
      return authenticated;
    }
    if (!mayBeForProxy) guesses.count(scheme, caller.address);
    const isRepeat = mayBeForProxy && !guesses.countOnce(scheme, hashOf(credentials), caller.address);
    if (!isRepeat) this.#audit(caller, errorCodes.AuthFailed);
    const what =
      credentials.scheme === 'token'
        ? 'the login token is wrong, or is a one-time token that was already used'
        : 'the user or the password is wrong';
    throw new ProblemError('AuthFailed', what);
  }

  #audit({ address, names }: Caller, code: number): void {
    this.#parts.audit?.({ operation: 'api.login', address, identities: names, code });
  }

  #callerOf(channel: Channel, authenticated: readonly Identity[], login?: Login, isScript = false): Caller {
    const { facts, host } = this.#parts;
    const { address, isLocal, isSecure, needsLink, subject, files } = channel;
    const identities = [
      ...(address === '' ? [] : [{ scheme: 'ip', id: address }]),
      ...identitiesOf(subject, superSubjects(facts.config)),
      ...authenticated,
    ];
    const view = host.engine.inspect();
    const names = identities.map(({ scheme, id }) => ({ scheme, id: view.schemes.get(scheme)?.userName(id) ?? id }));
    const applicant = { identities, isLocal, files, isScript: isScript || files !== undefined };
    const can = (): Capabilities =>
      login === undefined || this.logins.isAlive(login)
        ? this.#policy.capabilitiesOf(host.engine.inspect(), applicant)
        : noCapabilities;
    const isAdministrator = (): boolean => can().inspect && this.#policy.trusts(host.engine.inspect(), applicant);
    const oversees = (): boolean => can().inspect && this.#policy.oversees(host.engine.inspect(), applicant);
    const account = (): string | undefined =>
      identities
        .filter((one) => this.#policy.knows(host.engine.inspect(), one))
        .map(nameOf)
        .at(0);
    const adminAdvice = adminAcceptsClients(facts.config) ? certificateAdvice : superuserAdvice;
    const admission = isAdmitted(view, identities)
      ? undefined
      : { schemes: [...view.options.requiredSchemes], logins: this.#loginSchemes(isLocal) };
    const advice = { adminAdvice, admission, schemeAdvice: admission && schemeAdviceOf(admission) };
    const arrival = { address, isLocal, isSecure, needsLink, subject, files };
    return { ...arrival, identities, names, login, can, isAdministrator, oversees, account, ...advice };
  }

  /** The logins that this server can accept. A local caller may use any digest, which only the ACLs then judge. */
  #loginSchemes(isLocal: boolean): Credentials['scheme'][] {
    const { requiredSchemes, sasl } = this.#parts.host.engine.inspect().options;
    const isAccepted = {
      digest: this.#policy.knowsDigests || (isLocal && requiredSchemes.includes('digest')),
      sasl: sasl?.accept !== undefined,
      token: this.credentials.tokenKinds.length > 0,
    };
    return (['digest', 'sasl', 'token'] as const).filter((scheme) => isAccepted[scheme]);
  }
}
