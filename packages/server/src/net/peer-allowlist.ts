// From which addresses somebody may speak at the ports between members. This is checked before TLS and SASL, and
// without them it is the only check: the addresses that the configuration names, and those that the operator adds.

import { BlockList, isIP } from 'node:net';
import { systemNames } from '@corral/protocol';
import type { NameAnswer, NameResolver } from '@corral/protocol';
import { isLocalCaller } from '../util/addresses.ts';

/** `any` admits everybody; otherwise the members' addresses and these addresses and subnets besides. */
export type AllowedPeers = 'any' | readonly string[];

/** A name is looked up again at most this often, however many strangers call. */
const lookupPauseMs = 2000;
/** A caller waits this long for slow names. A member calls again, and that repeats the lookups of the other names. */
const waitMsMax = 2000;

const loopback = blockListOf(['127.0.0.0/8', '::1']);

/** Whether a text is an address or a subnet such as `10.0.0.0/16` or `fd00::/8`. */
export function isAddressOrSubnet(text: string): boolean {
  const [address, prefix, ...rest] = text.split('/');
  const version = isIP(address);
  if (version === 0 || rest.length > 0) return false;
  return prefix === undefined || (/^\d{1,3}$/.test(prefix) && Number(prefix) <= (version === 4 ? 32 : 128));
}

export class KnownPeers {
  readonly #added: BlockList | undefined;
  readonly #resolver: NameResolver;
  readonly #now: () => number;
  #hosts: ReadonlySet<string> = new Set();
  readonly #answeredAt = new Map<string, number>();
  readonly #inFlight = new Set<string>();
  /** Each checks one waiting caller. */
  readonly #checks = new Set<() => void>();

  constructor(allowed: AllowedPeers, resolver = systemNames(process).resolver, now = (): number => performance.now()) {
    this.#added = allowed === 'any' ? undefined : blockListOf(allowed);
    this.#resolver = resolver;
    this.#now = now;
  }

  /** The host names and addresses of all members of the configurations in force and under way. */
  setMembers(hosts: Iterable<string>): void {
    this.#hosts = new Set(hosts);
    this.#answeredAt.clear();
  }

  /** Whether somebody who calls from here may speak; undefined when names have to be looked up first: ask `resolved`. */
  admits(address: string): boolean | undefined {
    if (this.#isMember(address)) return true;
    // Also for a caller that is admitted anyway: it may be a member that has moved.
    this.refresh();
    if (this.#added === undefined || contains(this.#added, address)) return true;
    return this.#inFlight.size > 0 ? undefined : this.#isMember(address);
  }

  /** True as soon as one of the running lookups returns the address. */
  resolved(address: string): Promise<boolean> {
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        this.#checks.delete(check);
        resolve(this.#isMember(address));
      };
      const check = (): void => {
        if (this.#inFlight.size === 0 || this.#isMember(address)) finish();
      };
      const timer = setTimeout(finish, waitMsMax).unref();
      this.#checks.add(check);
      check();
    });
  }

  /** Looks up the members' names, each on its own. */
  refresh(): void {
    for (const host of this.#hosts) {
      const age = this.#now() - (this.#answeredAt.get(host) ?? -Infinity);
      if (isIP(host) !== 0 || this.#inFlight.has(host) || age < lookupPauseMs) continue;
      this.#inFlight.add(host);
      this.#resolver.refresh(host, () => {
        this.#inFlight.delete(host);
        this.#answeredAt.set(host, this.#now());
        for (const check of this.#checks) check();
      });
    }
  }

  #isMember(address: string): boolean {
    return callsFrom(
      [...this.#hosts].flatMap((host) => (isIP(host) === 0 ? this.#resolver.lastKnown(host) : [host])),
      address,
    );
  }

  get hosts(): ReadonlySet<string> {
    return this.#hosts;
  }
}

export const isLoopback = (address: string): boolean => contains(loopback, address);

/** A server that listens on one loopback address may call from another, but a sidecar's address stands for remote callers. */
const callsFrom = (addresses: readonly string[], address: string): boolean =>
  contains(blockListOf(addresses), address) ||
  (addresses.some(isLoopback) && isLocalCaller(address, { trustsLoopback: true }));

/**
 * Whether one of these hosts calls from the address; the first match decides. A last known address counts only for
 * `members`: deleting the name of a client must lock it out.
 */
export function isAddressOf(
  hosts: readonly string[],
  address: string,
  members: readonly string[],
  resolver = systemNames(process).resolver,
): Promise<boolean> {
  const pending = new Set(hosts.filter((host) => isIP(host) === 0));
  const isListed = callsFrom(
    hosts.filter((host) => !pending.has(host)),
    address,
  );
  if (isListed || pending.size === 0) return Promise.resolve(isListed);
  return new Promise((resolve) => {
    for (const name of pending) {
      const isMember = members.includes(name);
      const check = ({ addresses, error }: NameAnswer): void => {
        if ((error === undefined || isMember) && callsFrom(addresses, address)) resolve(true);
      };
      if (isMember) resolver.resolve(name, check);
      resolver.refresh(name, (answer) => {
        check(answer);
        pending.delete(name);
        if (pending.size === 0) resolve(false);
      });
    }
  });
}

function blockListOf(texts: readonly string[]): BlockList {
  const list = new BlockList();
  for (const text of texts) {
    const [address, prefix] = text.split('/');
    const family = isIP(address) === 6 ? 'ipv6' : 'ipv4';
    if (prefix === undefined) list.addAddress(address, family);
    else list.addSubnet(address, Number(prefix), family);
  }
  return list;
}

/** An IPv4 address may come in the form of an IPv6 one. */
function contains(list: BlockList, address: string): boolean {
  const plain = address.replace(/%.*$/, '');
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(plain)?.[1];
  if (mapped !== undefined) return list.check(mapped, 'ipv4');
  return list.check(plain, isIP(plain) === 6 ? 'ipv6' : 'ipv4');
}
