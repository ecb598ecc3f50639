// Connection strings: `zk://user:pw@h1,[::1]:2181/chroot?tls=1`, the `h1:2181,h2/chroot` of other ZooKeeper clients, a list
// of hosts, or `zk+srv://example.com`, a DNS service record that lists them.

import { pathProblem, trimEnd, whiteSpace } from '@corral/protocol';
import { warnOnce } from '../lib/check-options.ts';
import type { HostSource } from './hosts.ts';
import type { Endpoint, Transport } from './transport.ts';

/** Parts of a connection string. */
export interface Address {
  /** Hosts and ports; empty if `service` names them. */
  readonly endpoints: readonly Endpoint[];
  /** Name of a DNS service record that lists the hosts. */
  readonly service?: string | undefined;
  /** Prefix of all paths; `''` for none. */
  readonly chroot: string;
  /** `user:password` for the scheme `digest`, or null. */
  readonly credentials: string | null;
  /** True if the connection string asks for TLS. */
  readonly tls: boolean;
}

const defaultPort = 2181;
const chrootRule = 'write the chroot once, after the last host, as in h1:2181,h2:2181/app';
const schemePattern = /^(zks?)(\+srv)?:\/\//;

/**
 * Parses a connection string.
 * @throws TypeError that names the invalid part
 */
export function parseAddress(input: string | readonly string[]): Address {
  // JavaScript callers often pass undefined here, from an environment variable that is not set.
  if (typeof input !== 'string' && !Array.isArray(input)) {
    throw new TypeError(`an address must be a string, a list of hosts or a function, not ${String(input)}`);
  }
  if (
    typeof input !== 'string' &&
    input.slice(0, -1).some((host) => String(host).replace(schemePattern, '').includes('/'))
  )
    throw new TypeError(`an entry of the host list is followed by a path: ${chrootRule}`);
  const text = typeof input === 'string' ? input : input.join(',');
  const scheme = schemePattern.exec(text);
  const unknown = scheme === null ? /^[^/?]*:\/\//.exec(text) : null;
  if (unknown !== null) throw new TypeError(`the scheme "${unknown[0]}" is not zk://, zks://, zk+srv:// or zks+srv://`);
  const [rest, query] = scheme === null ? [text, ''] : cut(text.slice(scheme[0].length), '?');
  const slash = rest.indexOf('/');
  const authority = slash < 0 ? rest : rest.slice(0, slash);
  const at = scheme === null ? -1 : authority.lastIndexOf('@');
  const named = authority
    .slice(at + 1)
    .split(',')
    .map((host) => host.trim()) // oxlint-disable-line corral/white-space -- no host name contains a blank
    .filter((host) => host !== '');
  if (named.length === 0) throw new TypeError(`no host in the address "${hidePassword(text)}"`);
  const service = scheme?.[2] === undefined ? undefined : parseService(named);
  const endpoints = service === undefined ? named.map(parseEndpoint) : [];
  return {
    endpoints,
    service,
    chroot: parseChroot(slash < 0 ? '' : rest.slice(slash), scheme !== null, endpoints),
    credentials: at < 0 ? null : parseCredentials(authority.slice(0, at)),
    tls: parseTls(query) || scheme?.[1] === 'zks',
  };
}

function cut(text: string, mark: string): [string, string] {
  const at = text.indexOf(mark);
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

function parseCredentials(text: string): string {
  if (!text.includes(':')) throw new TypeError('credentials in an address must be user:password');
  try {
    return decodeURIComponent(text);
  } catch {
    throw new TypeError('credentials in an address must escape @, : and / as %40, %3A and %2F, and % itself as %25');
  }
}

/** Rejects unknown options, so that `tls=yes` does not lead to an unencrypted connection. */
function parseTls(query: string): boolean {
  if (query === '') return false;
  const known = /^tls=(?:(1|true)|0|false)$/.exec(query);
  if (known === null) throw new TypeError(`invalid query "?${query}" in the address: expected ?tls=1 or ?tls=0`);
  return known[1] !== undefined;
}

const hidePassword = (text: string): string => text.replace(/:[^:@/]*@/, ':***@');

/** Accepts the name of an SRV record, or a domain, which stands for `_zookeeper._tcp.<domain>`. */
function parseService(hosts: readonly string[]): string {
  const [name] = hosts;
  if (hosts.length > 1 || name.includes(':'))
    throw new TypeError(`a zk+srv address must have one name and no port, not "${hosts.join()}"`);
  if (!isName(name)) throw new TypeError(`"${name}" is not the name of a service (DNS SRV record) or domain`);
  return name.startsWith('_') ? name : `_zookeeper._tcp.${name}`;
}

function parseEndpoint(text: string): Endpoint {
  const bracketed = /^\[([^\]]+)\](?::(\d+))?$/.exec(text);
  if (bracketed !== null) {
    if (!isIPv6(bracketed[1])) throw new TypeError(`"${bracketed[1]}" is not an IPv6 address`);
    return { host: bracketed[1], port: parsePort(bracketed[2], text) };
  }
  if (/[[\]]/.test(text)) throw new TypeError(`no address in brackets in "${text}": expected [IPv6] or [IPv6]:port`);
  const parts = text.split(':');
  // More than one colon without brackets: a plain IPv6 address, which cannot have a port.
  if (parts.length > 2) {
    if (!isIPv6(text)) throw new TypeError(`"${text}" is neither host:port nor an IPv6 address`);
    return { host: text, port: defaultPort };
  }
  if (parts[0] === '') throw new TypeError(`no host in "${text}"`);
  if (!isName(parts[0])) throw new TypeError(`"${parts[0]}" is not a host name or address`);
  return { host: parts[0], port: parsePort(parts[1], text) };
}

/** Accepts host names in any script, and IPv4 addresses. Text of digits and dots only must be an address. */
function isName(text: string): boolean {
  if (/^[\d.]+$/.test(text))
    return /^(\d{1,3}\.){3}\d{1,3}$/.test(text) && text.split('.').every((part) => Number(part) < 256);
  const labels = text.replace(/\.$/, '').split('.');
  return text.length <= 253 && labels.every((label) => /^[\p{L}\p{N}_][\p{L}\p{N}_-]*$/u.test(label));
}

/** Accepts IPv6 addresses with one `::`, an IPv4 address at the end, and a zone. */
function isIPv6(text: string): boolean {
  const [address, ...zone] = text.split('%');
  if (zone.length > 1 || zone[0] === '') return false;
  const ipv4 = /^(.*:)(\d[\d.]+)$/.exec(address);
  const whole = ipv4?.[2].includes('.') === true ? (isName(ipv4[2]) ? `${ipv4[1]}0:0` : '') : address;
  const halves = whole.split('::');
  if (halves.length > 2) return false;
  const groups = halves.flatMap((half) => (half === '' ? [] : half.split(':')));
  if (!groups.every((group) => /^[0-9a-fA-F]{1,4}$/.test(group))) return false;
  return halves.length === 2 ? groups.length < 8 : groups.length === 8;
}

function parsePort(digits: string | undefined, text: string): number {
  if (digits === undefined) return defaultPort;
  const port = Number(digits);
  if (!/^\d+$/.test(digits) || port < 1 || port > 65535)
    throw new TypeError(`no valid port in "${text}": expected 1 to 65535`);
  return port;
}

/** Normalizes the numbers in a host name, so that zk1 and zk2 compare equal. */
const seriesOf = (host: string): string => host.toLowerCase().replace(/\d+/g, '0');

/**
 * Detects a host misplaced after the chroot, as in `zk1/app,zk2`. Commas are legal in paths, so the text must look like
 * an address, repeat the chroot, or differ from a listed host only in its numbers.
 */
function containsHost(chroot: string, endpoints: readonly Endpoint[]): boolean {
  const [first, ...others] = chroot.split(new RegExp(`[,;${whiteSpace}]+`)).map((part) => part.replace(/\/$/, ''));
  const address = /^([^/]+:\d+|\[[^/]*:[^/]*\]|\d+(\.\d+){3}|localhost)(\/|$)/;
  const series = endpoints.map(({ host }) => seriesOf(host)).filter((name) => name.includes('0'));
  return others.some(
    (part) => address.test(part) || part.endsWith(first) || series.includes(seriesOf(part.split('/')[0])),
  );
}

function parseChroot(path: string, hasScheme: boolean, endpoints: readonly Endpoint[]): string {
  // Without a scheme, `?tls=1` would become part of the chroot and leave the connection unencrypted.
  if (!hasScheme && /\?(tls|ssl)=/.test(path))
    throw new TypeError(`"${path}" contains a TLS option, but options need the form zk://host/chroot?tls=1`);
  const trimmed = path.replace(/\/+$/, '');
  if (trimmed === '') return '';
  if (trimEnd(trimmed).endsWith(','))
    throw new TypeError(`the chroot "${hidePassword(path)}" ends with a comma: ${chrootRule}`);
  // Reject instead of guessing: the Java client reads `/app,h2:2181` as one chroot, and may have stored data there.
  if (containsHost(trimmed, endpoints))
    throw new TypeError(`the chroot "${hidePassword(path)}" contains a host: ${chrootRule}`);
  const problem = pathProblem(trimmed);
  if (problem !== undefined) throw new TypeError(`the chroot "${path}" is invalid: ${problem}`);
  return trimmed;
}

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

/** The parts of an address that are known without a DNS lookup or a call of the provider. */
export function readAddress(input: AddressInput): Address {
  if (typeof input === 'function') return { endpoints: [], chroot: '', credentials: null, tls: false };
  const address = parseAddress(input);
  // In `alpha/app,beta`, beta may be a misplaced host or part of a valid path.
  if (address.chroot.includes(','))
    warnOnce(`"${hidePassword(address.chroot)}" is read as one chroot: list all hosts before it, as in h1,h2/app`);
  return address;
}

/** Builds the source of the server list. `useTls` is called when an address provider's result asks for TLS. */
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
  if (chroot !== '' || credentials !== null)
    throw new TypeError('an address provider must return only hosts and ports, without chroot or credentials');
  if (tls) useTls();
  return endpoints;
}

async function lookUp(service: string, transport: Transport): Promise<readonly Endpoint[]> {
  if (transport.resolveService === undefined) throw new Error('this transport cannot look up service records');
  return await transport.resolveService(service);
}
