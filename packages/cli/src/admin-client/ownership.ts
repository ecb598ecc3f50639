// Decides whether an admin port has shown that it belongs to its server. Any program on a port can imitate an
// AdminServer or relay to one, so the evidence comes through the client port wherever the server can give it.

import { isIPv4 } from 'node:net';
import { askCommand } from '@corral/admin-client';
import type { AdminPort, Answer, Port } from '@corral/admin-client';
import { formatHostPort } from '@corral/protocol';
import { askVote, isOwner, ownerIn } from './reported-admin.ts';
import { addressesOf } from './silence.ts';

export interface ClaimedPort extends AdminPort {
  /** True if the user has named this port. */
  readonly isNamed?: true;
  /** The client port of the server that it is taken for. */
  readonly clientPort?: Port;
}

/** `address` is set if only that address of the host is the server's. */
export type Ownership = { readonly address?: string } | { readonly doubt: string };

export async function ownershipOf(port: ClaimedPort, queryMs: number): Promise<Ownership> {
  const { isNamed, clientPort } = port;
  if (isNamed === true) return {};
  if (clientPort === undefined) return { doubt: 'no server has named that port' };
  const vote = await askVote(clientPort, queryMs);
  if (!('reason' in vote) && vote.admin_port !== undefined)
    return (await byReport(port, clientPort, vote)) ?? byOwnWord(port, clientPort, queryMs);
  // Apache, and 0.5.0 without `vote` in its whitelist, cannot name their admin port.
  const isUnable = !('reason' in vote) || vote.isApache === true;
  return isUnable || port.tls !== undefined ? byOwnWord(port, clientPort, queryMs) : { doubt: vote.reason };
}

/** Undefined if the report agrees, but does not show that the server has bound the port. */
async function byReport(
  { host, port, tls }: Port,
  clientPort: Port,
  vote: Answer<'vote'>,
): Promise<Ownership | undefined> {
  const { admin_port: reported, admin_addresses: bound } = vote;
  if (!isOwner(ownerIn(vote), { clientPorts: [clientPort.port] }))
    return { doubt: 'the client port is mapped to another one' };
  if (reported !== port)
    return { doubt: `the server has ${Number(reported) > 0 ? `the admin port ${Number(reported)}` : 'no admin port'}` };
  // 0.5.0 reports no addresses, and names its port even if another program has it.
  if (!Array.isArray(bound)) return undefined;
  if (bound.length === 0) return { doubt: 'the server could not open that port' };
  // The certificate shows who listens at an address.
  if (tls !== undefined || bound.includes('::')) return {};
  const all = await addressesOf(host);
  const own = all.filter((address) => bound.includes(address) || (bound.includes('0.0.0.0') && isIPv4(address)));
  if (own.length === 0) return { doubt: `the server's admin port does not listen on ${host}` };
  return own.length === all.length ? {} : { address: own[0] };
}

/** A port with a trusted certificate for the host only has to be an AdminServer that names no other client port. */
async function byOwnWord(port: Port, clientPort: Port, queryMs: number): Promise<Ownership> {
  const { answer } = await askCommand(port, 'configuration', queryMs);
  // A member without a quorum answers only this.
  const description = typeof answer?.error === 'string' ? (await askCommand(port, 'vote', queryMs)).answer : answer;
  const { clientPorts } = ownerIn(description);
  const mayBeOwn = answer !== null && 'command' in answer && (clientPorts.length === 0 || clientPort.port === 0);
  return clientPorts.includes(clientPort.port) || (mayBeOwn && port.tls !== undefined)
    ? {}
    : { doubt: `it does not name the client port ${formatHostPort(clientPort)}` };
}
