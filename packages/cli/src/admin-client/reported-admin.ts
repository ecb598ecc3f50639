// Finds out which AdminServer belongs to a client port. No request here carries a login.

import { askCommand, fourLetterWord, isCorral, readAnswer, reasonOf, refusalIn, textOf } from '@corral/admin-client';
import type { AdminResult, Answer, Port } from '@corral/admin-client';
import { formatHostPort } from '@corral/protocol';
import { UsageError } from '../lib/exit-codes.ts';
import { isDenied } from './failures.ts';
import { isSilence } from './silence.ts';

export const defaultPort = 8080;

/** What tells a server from its neighbors on a host. */
export interface Owner {
  readonly id: number;
  /** Changes with every start of the server. Empty for Apache and earlier releases. */
  readonly startId: string;
  readonly clientPorts: readonly unknown[];
}

/** Reads a response to `vote` or `configuration`. */
export function ownerIn(answer: Readonly<Record<string, unknown>> | null): Owner {
  const { server_id: id, start_id: startId, client_ports: all, client_port: plain } = answer ?? {};
  const listed = typeof plain === 'number' ? [plain, answer?.['secure_client_port']] : [];
  return {
    id: Number(textOf(id) ?? NaN),
    startId: textOf(startId) ?? '',
    clientPorts: Array.isArray(all) ? all : listed,
  };
}

/** True if the server that has answered agrees with all that is known of the wanted one. */
export const isOwner = (found: Owner, { id, startId, clientPorts = [] }: Partial<Owner>): boolean =>
  (id === undefined || id === found.id) &&
  (startId === undefined || startId === found.startId) &&
  clientPorts.every((port) => found.clientPorts.includes(port));

/** Asks who listens at `port`, because ports may be mapped or taken. `isOwn` is true if that is the `wanted` server. */
export async function askOwner(
  port: Port,
  wanted: Partial<Owner>,
  timeoutMs: number,
): Promise<AdminResult<'vote'> & { readonly isOwn: boolean }> {
  const result = await askCommand(port, 'vote', timeoutMs);
  return { ...result, isOwn: isOwner(ownerIn(result.answer), wanted) };
}

/** The AdminServer that the server at `endpoint` names in its response to `vote`. */
export function adminIn(vote: Answer<'vote'>, { host, tls }: Port): Port | undefined {
  const port = Number(vote.admin_port);
  // A caller without TLS settings would not trust the clients' CA, and may be local.
  const usesHttps = vote.admin_https === true || (vote.admin_certificates === 'clients' && tls !== undefined);
  return port > 0 ? { host, port, ...(usesHttps && { tls: tls ?? {} }) } : undefined;
}

export interface Unconfirmed {
  readonly reason: string;
  /** Set if the client port gave no answer: `silent` after a timeout, and `closed` if that was known at once. */
  readonly clientPort?: 'silent' | 'closed';
  /** The network error of the client port, or else of the reported port. */
  readonly failure?: string;
  /** The kind of `failure` of the reported port. */
  readonly listener?: AdminResult['listener'];
  readonly isApache?: boolean;
  /** True if the server has no AdminServer, or another server answers in its place. */
  readonly isAbsent?: boolean;
  /** True if the server has other client ports than the one at which it was reached. */
  readonly isMapped?: boolean;
  /** The port that the server names. */
  readonly reported?: Port | undefined;
  /** True with admin.certificates=clients, which is meant to open that port to other machines. */
  readonly acceptsClients?: boolean;
  /** The reported port if it uses HTTPS and is worth asking, or `https` if the default port may offer that. */
  readonly guess?: Port | 'https';
}

/** The response to `vote`. If the word is not whitelisted, it has only the ports, and before 0.6 nothing. */
export async function askVote(endpoint: Port, queryMs: number): Promise<Answer<'vote'> | Unconfirmed> {
  // A starting server opens its admin port first, and must not get a password in clear if it offers HTTPS.
  if (endpoint.port === 0) return { reason: 'its client port is unknown', clientPort: 'closed', guess: 'https' };
  try {
    // Apache logs a warning for an unknown four-letter word.
    const srvr = await fourLetterWord('srvr', endpoint, queryMs);
    if (!isCorral(srvr) && refusalIn(srvr) !== 'not serving')
      return { reason: 'the server is not Corral', isApache: true };
    const text = await fourLetterWord('vote', endpoint, queryMs).catch(() => undefined);
    if (text === undefined) return { reason: 'the server is not Corral, or an older release' };
    const json = refusalIn(text) === 'not whitelisted' ? text.slice(text.indexOf('\n')) : text;
    return await readAnswer(new Response(json)).catch(() => ({}));
  } catch (error) {
    const failure = reasonOf(error, queryMs);
    return {
      reason: `${formatHostPort(endpoint)}: ${failure}`,
      failure,
      clientPort: isSilence(error) ? 'silent' : 'closed',
      guess: 'https',
    };
  }
}

/** Asks a server for its AdminServer, and checks that the same server responds there. */
export async function reportedAdmin(endpoint: Port, queryMs: number): Promise<Port | Unconfirmed> {
  const vote = await askVote(endpoint, queryMs);
  if ('reason' in vote) return vote;
  if (vote.admin_port === undefined) return { reason: 'vote is not in its 4lw.commands.whitelist', guess: 'https' };
  const reported = adminIn(vote, endpoint);
  const wanted = { ...('start_id' in vote && { startId: ownerIn(vote).startId }), clientPorts: [endpoint.port] };
  const isMapped = !isOwner(ownerIn(vote), wanted);
  if (reported === undefined) return { reason: 'admin.enableServer is false', isAbsent: true, isMapped };
  const known = { reported, acceptsClients: vote.admin_certificates === 'clients', guess: 'https' } as const;
  if (isMapped) return { ...known, reason: 'its client port is mapped to another one', isMapped };
  if (Array.isArray(vote.admin_addresses) && vote.admin_addresses.length === 0)
    return { ...known, reason: `${formatHostPort(reported)}: the server could not open this port`, isAbsent: true };
  const result = await askOwner(reported, wanted, queryMs);
  const { at, answer, reason, listener, isOwn } = result;
  if (isOwn) return reported;
  if (isDenied(result))
    return { ...known, reason: `${at}: ${answer?.error}`, ...(reported.tls && { guess: reported }) };
  if (answer !== null) return { ...known, reason: `${at}: another server answers`, isAbsent: true };
  const isUsual = reported.port === defaultPort && known.acceptsClients;
  return { ...known, reason: `${at}: ${reason}`, failure: reason!, listener, ...(isUsual && { guess: reported }) };
}

/** The port to try for a server that has not confirmed its AdminServer. One that is down probably resembles the others. */
export function guessedAdmin({ host }: Port, { clientPort, guess }: Unconfirmed, others: readonly Port[]): Port {
  const model = others.some((one) => one.host === host) ? undefined : others.find(({ tls }) => tls !== undefined);
  if (clientPort !== undefined && model !== undefined) return { ...model, host };
  return typeof guess === 'object' ? guess : { host, port: defaultPort };
}

/**
 * `isReported`: the server has named this port for HTTPS. A fault of a certificate is then no reason to try HTTP, which
 * would expose the password and hide the cause. Any other port may serve both.
 */
export async function offersHttps({ host, port, tls }: Port, queryMs: number, isReported: boolean): Promise<boolean> {
  const [{ answer, listener }, needsHttps] = await Promise.all([
    askCommand({ host, port, tls }, 'ruok', queryMs),
    refusesPlainHttp({ host, port }, queryMs),
  ]);
  return answer !== null || needsHttps || (isReported && listener === 'distrusted');
}

/** True if no login would be accepted without TLS. Only under admin.certificates=clients does a denial carry advice. */
async function refusesPlainHttp(admin: Port, queryMs: number): Promise<boolean> {
  const result = await askCommand(admin, 'vote', queryMs);
  return isDenied(result) && 'advice' in result.answer!;
}

/**
 * Throws UsageError if a guessed AdminServer belongs to another server on the same host, which the command would read
 * or change by mistake. Apache does not report its TLS port, so its TLS clients must pass --admin. Takes its response
 * to `configuration`. Returns true if that confirms a named client port, and false if it does not say whose it is.
 */
export function checkGuessedAdmin({ at, answer }: AdminResult, named: readonly Port[]): boolean {
  const found = ownerIn(answer);
  if (named.some(({ port }) => isOwner(found, { clientPorts: [port] }))) return true;
  // A server that reports port 0 got its port from the OS.
  if (found.clientPorts.length === 0 || found.clientPorts.includes(0)) return false;
  const ports = found.clientPorts.filter((port): port is number => typeof port === 'number' && port > 0).join(' and ');
  const which =
    ports === ''
      ? 'that does not report its client port'
      : `with the client port ${ports}, which --server does not name`;
  throw new UsageError(
    `${at} is the AdminServer of a server ${which}; name the AdminServers with --admin host:port,...`,
  );
}
