// Which AdminServers a command asks, and how it asks them with the caller's identity.

import type { Address, Endpoint } from '@corral/client';
import type { AdminCommandName } from '@corral/protocol';
import type { Port } from '@corral/server/cluster';
import { CodedError, UsageError } from '../lib/exit-codes.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import { adminAddresses, askCommand, authorizationOf } from './http.ts';
import type { Heard } from './http.ts';
import { askMsMax, serversOf, withSession } from '../connection/servers.ts';

type Globals = Pick<GlobalOptions, 'target' | 'timeout'>;

/** Those of `--admin`. Without it, the usual port on the hosts of `--server`, and if asked for on all other members. */
export async function adminServers(
  admin: string | undefined,
  { target, timeout }: Globals,
  which: 'all members' | 'named',
): Promise<Port[]> {
  const address = serversOf(target);
  if (admin !== undefined) return adminAddresses(admin, address);
  const askMs = Math.min(timeout, askMsMax);
  const guessed = adminAddresses(undefined, which === 'named' ? address : await withMembers(target, address, askMs));
  await Promise.all(guessed.map((one) => refuseStranger(one, address.endpoints, askMs)));
  return guessed;
}

/**
 * Throws UsageError when a guessed AdminServer belongs to another server on the same host, which a command would then read or
 * change instead. Apache's does not tell its port for TLS, so a client that uses that port has to name it.
 */
export async function refuseStranger(guessed: Port, named: readonly Port[], askMs: number): Promise<void> {
  const here = named.filter(({ host }) => host === guessed.host);
  if (here.length === 0) return;
  const { at, answer } = await askCommand(guessed, 'configuration', askMs);
  if (typeof answer?.client_port !== 'number') return;
  const told = [answer.client_port, (answer as { secure_client_port?: unknown }).secure_client_port];
  // With the port 0, the system has chosen one.
  if (told.includes(0) || here.some(({ port }) => told.includes(port))) return;
  const ports = told.filter((port): port is number => typeof port === 'number' && port > 0).join(' and ');
  const which =
    ports === '' ? 'that does not tell its client port' : `with the client port ${ports}, which --server does not name`;
  throw new UsageError(
    `${at} is the AdminServer of a server ${which}; name the AdminServers with --admin host:port,...`,
  );
}

/** Asks with the first identity of the command line. It waits the whole `--timeout`: a slow server matters most. */
export function askAsAdmin<Name extends AdminCommandName>(
  endpoint: Port,
  method: 'GET' | 'POST',
  command: Name | `${Name}?${string}`,
  globals: Globals,
): Promise<Heard<Name>> {
  const headers = { authorization: authorizationOf(globals, serversOf(globals.target)) };
  return askCommand(endpoint, command, globals.timeout, { method, headers });
}

/** Why a server did not give the answer that was expected. */
export function failureOf({ answer, reason }: Heard): string {
  const error = reason ?? answer?.error ?? 'its answer cannot be read';
  if (error.startsWith('Unknown command'))
    return 'it does not have this command: it is not Corral, or an older release';
  return isDenial(error) ? `${error}; give an identity with all permissions on / with --auth` : error;
}

const isDenial = (error: string | null | undefined): boolean => /^Not auth(orized|enticated)$/.test(error ?? '');

/** The error for a command that got nothing from any server. Its exit code tells a refusal from an absence. */
export function nobodyAnswered(heard: readonly Heard[]): Error {
  const said = heard.map((one) => `${one.at}: ${failureOf(one)}`).join('\n');
  if (heard.some(({ answer }) => isDenial(answer?.error))) return new CodedError('NoAuth', said);
  if (heard.some(({ answer }) => answer !== null)) return new Error(said);
  return new CodedError('ConnectFailed', `${said}\nno AdminServer was heard: name them with --admin host:port,...`);
}

/** Adds the hosts of the members that are not on the command line. */
async function withMembers(target: GlobalOptions['target'], address: Address, askMs: number): Promise<Address> {
  const text = await withSession(target, address.endpoints, askMs, (client) =>
    client.getConfig({ timeout: askMs }),
  ).then(
    ({ config }) => config,
    () => '',
  );
  const { parseEnsembleConfig } = await import('@corral/protocol');
  const members = text === '' ? [] : [...parseEnsembleConfig(text).members.values()];
  const found = members.map(({ addresses }): Endpoint => ({ host: addresses[0].host, port: 0 }));
  return { ...address, endpoints: [...address.endpoints, ...found] };
}
