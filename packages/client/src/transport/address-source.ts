// From the address that the user gave to a list of servers: written out, looked up in DNS, or asked of a function.

import { warnOnce } from '../lib/check-options.ts';
import { hidePassword, parseAddress } from './connection-string.ts';
import type { Address } from './connection-string.ts';
import type { HostSource } from './hosts.ts';
import type { Endpoint, Transport } from './transport.ts';

/**
 * Address of an ensemble:
 * - `host1:2181,host2:2181/chroot`, or the hosts as an array
 * - `zk://user:password@host1,[::1]:2181/chroot?tls=1`
 * - `zk+srv://example.com`, which reads the hosts from a DNS service record
 * - a function that returns the hosts
 */
export type AddressInput = string | readonly string[] | AddressProvider;
/** Returns the hosts of the ensemble. Called before every round of attempts to connect. */
export type AddressProvider = () => string | readonly string[] | Promise<string | readonly string[]>;

/** The parts of an address that are known without asking anybody. */
export function readAddress(input: AddressInput): Address {
  if (typeof input === 'function') return { endpoints: [], chroot: '', credentials: null, tls: false };
  const address = parseAddress(input);
  // In `alpha/app,beta`, beta may be a misplaced host or part of a valid path.
  if (address.chroot.includes(','))
    warnOnce(`"${hidePassword(address.chroot)}" is read as one chroot: list all hosts before it, as in h1,h2/app`);
  return address;
}

/** `useTls` is called when a provider returns an address that asks for TLS. */
export function hostSource(
  input: AddressInput,
  address: Address,
  transport: Transport,
  useTls: () => void,
): HostSource {
  if (typeof input === 'function') return { name: 'the address provider', list: () => ask(input, useTls) };
  const { service, endpoints } = address;
  if (service === undefined) return { name: 'the address', list: () => Promise.resolve(endpoints) };
  return { name: service, list: () => lookUp(service, transport) };
}

async function ask(provider: AddressProvider, useTls: () => void): Promise<readonly Endpoint[]> {
  const { endpoints, chroot, credentials, tls } = parseAddress(await provider());
  if (chroot !== '' || credentials !== null) throw new TypeError('an address provider returns hosts and ports only');
  if (tls) useTls();
  return endpoints;
}

async function lookUp(service: string, transport: Transport): Promise<readonly Endpoint[]> {
  if (transport.resolveService === undefined) throw new Error('this transport cannot look up service records');
  return await transport.resolveService(service);
}
