// Classifies IP addresses. Four-letter words, admin commands and the API give local callers more privileges.

import { BlockList, isIP } from 'node:net';

/** `any`, or the addresses and subnets that are allowed in addition to those of the members. */
export type AllowedPeers = 'any' | readonly string[];

/** Accepts an IP address, or a subnet such as `10.0.0.0/16` or `fd00::/8`. */
export function isAddressOrSubnet(text: string): boolean {
  const [address, prefix, ...rest] = text.split('/');
  const version = isIP(address);
  if (version === 0 || rest.length > 0) return false;
  return prefix === undefined || (/^\d{1,3}$/.test(prefix) && Number(prefix) <= (version === 4 ? 32 : 128));
}

export function blockListOf(texts: readonly string[]): BlockList {
  const list = new BlockList();
  for (const text of texts) {
    const [address, prefix] = text.split('/');
    const family = isIP(address) === 6 ? 'ipv6' : 'ipv4';
    if (prefix === undefined) list.addAddress(address, family);
    else list.addSubnet(address, Number(prefix), family);
  }
  return list;
}

/** True if the list covers the IP address, which may be an IPv4-mapped IPv6 address. */
export function contains(list: BlockList, address: string): boolean {
  const plain = address.replace(/%.*$/, '');
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(plain)?.[1];
  if (mapped !== undefined) return list.check(mapped, 'ipv4');
  return list.check(plain, isIP(plain) === 6 ? 'ipv6' : 'ipv4');
}

const loopback = blockListOf(['127.0.0.0/8', '::1']);

/** The sidecar of Istio forwards every remote connection from this address. Its IPv6 address, ::6, is not loopback. */
const sidecar = blockListOf(['127.0.0.6']);

/** False for a host name. */
export const isLoopbackAddress = (host: string): boolean => isIP(host) !== 0 && contains(loopback, host);

/** A loopback caller gets local privileges, unless admin.trustLoopback is off or the address is Istio's sidecar. */
export const isLocalCaller = (address: string, { trustsLoopback }: { readonly trustsLoopback: boolean }): boolean =>
  trustsLoopback && isLoopbackAddress(address) && !contains(sidecar, address);
