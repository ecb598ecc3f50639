// What to do after admin ports have failed. That depends on each server's settings, so its client port is asked.

import type { Port } from '@corral/admin-client';
import { formatHostPort } from '@corral/protocol';
import { queryTimeoutMs, serversOf } from '../connection/servers.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import { AdminError, isClosed } from './failures.ts';
import { askVote } from './reported-admin.ts';

/** The advice for the servers at some addresses, by what they report about their admin port. */
export const bySettings = {
  off: (at: string) => `${at} has no admin port: set admin.enableServer=true in zoo.cfg`,
  open: (at: string) => `the admin port of ${at} is meant to be open to clients: check that no firewall closes it`,
  members: (at: string) =>
    `the admin port of ${at} does not accept the certificates of clients: ` +
    'set admin.certificates=clients in zoo.cfg (Corral 0.4 or newer), and restart one member at a time',
};

export const onLoopback =
  "by default an AdminServer listens on loopback only: run the command on the server's machine, or set admin.serverAddress";

export const onCertificates =
  "the admin port's certificate must be valid for that host, and a private CA must be in NODE_EXTRA_CA_CERTS. " +
  'If the port demands a certificate from you, see docs/guide/operate/admin-port.md';

/** The lines to print after `error`; none unless it, or its cause, is an AdminError. */
export async function adminAdvice(error: Error, { target, timeout }: GlobalOptions): Promise<string[]> {
  const failed = [error, error.cause].find((one) => one instanceof AdminError);
  if (failed === undefined) return [];
  const { failures, alternative } = failed;
  const silent = failures.filter(({ isSilent }) => isSilent === true).map(({ at }) => at);
  const hasClosed = failures.some(isClosed);
  const isDistrusted = failures.some(({ listener }) => listener === 'distrusted');
  const isUnreached = failures.every(({ code }) => code === 'ConnectFailed') && !isDistrusted;
  const hasDenial = failures.some(({ code }) => code === 'NoAuth');
  // A port that listens on loopback only refuses at once. So no setting explains silence, and that host is not asked.
  const isAsked = ({ host }: Port): boolean =>
    (hasClosed || hasDenial) && !silent.some((at) => at.startsWith(formatHostPort({ host, port: 0 }).slice(0, -1)));
  const endpoints = serversOf(target).endpoints.filter(isAsked);
  const found = await Promise.all(endpoints.map((one) => settingsOf(one, Math.min(timeout, queryTimeoutMs))));
  const specific = Object.entries(bySettings).flatMap(([settings, advise]) => {
    const addresses = endpoints.filter((_, at) => found[at] === settings).map(formatHostPort);
    const hasFailed = settings !== 'open' || isUnreached;
    return addresses.length > 0 && hasFailed ? [advise(addresses.join(', '))] : [];
  });
  const isTotal = failed === error && isUnreached;
  return [
    ...(isTotal ? ['no AdminServer responded: name them with --admin host:port,...'] : []),
    ...(silent.length > 0
      ? [`check that the server at ${silent.join(', ')} runs, and that no firewall drops its packets`]
      : []),
    ...(isTotal && hasClosed && specific.length === 0 ? [onLoopback] : specific),
    ...(isDistrusted && specific.length === 0 ? [onCertificates] : []),
    ...(alternative === undefined ? [] : [alternative]),
  ];
}

async function settingsOf(endpoint: Port, queryMs: number): Promise<keyof typeof bySettings | undefined> {
  const vote = await askVote(endpoint, queryMs);
  if ('reason' in vote || vote.admin_port === undefined) return undefined;
  if (!(Number(vote.admin_port) > 0)) return 'off';
  if (vote.admin_certificates === 'clients') return 'open';
  return endpoint.tls === undefined ? undefined : 'members';
}
