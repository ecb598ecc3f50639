// The addresses that may connect to the quorum and election ports: those of the members, plus quorum.allowedAddresses.
// Checked before TLS and SASL; without them it is the only check.
//
// The members need no entry, because a forgotten one would lock a member out.

import { isIP } from 'node:net';
import type { BlockList } from 'node:net';
import { blockListOf, contains, isLocalCaller, isLoopbackAddress } from '@corral/platform';
import type { AllowedPeers } from '@corral/platform';
import { systemNames } from '@corral/protocol';
import type { NameAnswer, NameResolver } from '@corral/protocol';

/** Minimum interval between lookups of one name, so that unknown peers cannot flood DNS. */
const lookupPauseMs = 2000;
/** Maximum wait for slow DNS lookups. A rejected member reconnects, which triggers new lookups. */
const waitMsMax = 2000;

export class PeerAllowlist {
  readonly #added: BlockList | undefined;
  readonly #resolver: NameResolver;
  readonly #now: () => number;
  #hosts: ReadonlySet<string> = new Set();
  readonly admitsAnnounced: boolean;
  #announced: () => readonly string[] = () => [];
  readonly #answeredAt = new Map<string, number>();
  readonly #inFlight = new Set<string>();
  /** One callback per waiting connection, run after each DNS lookup. */
  readonly #checks = new Set<() => void>();

  /** Without an explicit `allowed`, the hosts that voters announce may connect too. */
  constructor(
    allowed: AllowedPeers | undefined,
    resolver = systemNames(process).resolver,
    now = (): number => performance.now(),
  ) {
    this.#added = allowed === 'any' ? undefined : blockListOf(allowed ?? []);
    this.admitsAnnounced = allowed === undefined;
    this.#resolver = resolver;
    this.#now = now;
  }

  /** Replaces the allowed member hosts: those of the committed and of the pending configuration. */
  setMembers(hosts: Iterable<string>): void {
    this.#hosts = new Set(hosts);
    this.#answeredAt.clear();
  }

  /**
   * Sets the source of the hosts in other voters' edited zoo.cfg. A new member must synchronize before the leader is
   * restarted, or it has no vote when it is needed. TLS and SASL do not use these hosts.
   */
  setAnnounced(hosts: () => readonly string[]): void {
    if (this.admitsAnnounced) this.#announced = hosts;
  }

  get #allHosts(): string[] {
    return [...this.#hosts, ...this.#announced()];
  }

  /** Checks an address against the allowlist. Undefined while DNS lookups are pending: await `resolved` then. */
  admits(address: string): boolean | undefined {
    if (this.#isMember(address)) return true;
    // Resolve the members again even if the address is allowed anyway: it may belong to a member that has moved.
    this.refresh();
    if (this.#added === undefined || contains(this.#added, address)) return true;
    return this.#inFlight.size > 0 ? undefined : this.#isMember(address);
  }

  /** Resolves to true as soon as a pending DNS lookup of a member's host returns the address. */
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

  /** Resolves the members' host names independently, so that a slow one delays no other. */
  refresh(): void {
    for (const host of this.#allHosts) {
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
    return matchesSource(
      this.#allHosts.flatMap((host) => (isIP(host) === 0 ? this.#resolver.lastKnown(host) : [host])),
      address,
    );
  }

  get hosts(): ReadonlySet<string> {
    return this.#hosts;
  }
}

/**
 * True if a connection from `address` matches a member's addresses. A member bound to one loopback address may connect
 * from another, but a sidecar proxy's loopback address counts as remote.
 */
const matchesSource = (addresses: readonly string[], address: string): boolean =>
  contains(blockListOf(addresses), address) ||
  (addresses.some(isLoopbackAddress) && isLocalCaller(address, { trustsLoopback: true }));

/**
 * True if any of the hosts resolves to the address. If a lookup fails, the last known address counts only for
 * `members`: deleting a client's DNS record must lock it out.
 */
export function isAddressOf(
  hosts: readonly string[],
  address: string,
  members: readonly string[],
  resolver = systemNames(process).resolver,
): Promise<boolean> {
  const pending = new Set(hosts.filter((host) => isIP(host) === 0));
  const isListed = matchesSource(
    hosts.filter((host) => !pending.has(host)),
    address,
  );
  if (isListed || pending.size === 0) return Promise.resolve(isListed);
  return new Promise((resolve) => {
    for (const name of pending) {
      const isMember = members.includes(name);
      const check = ({ addresses, error }: NameAnswer): void => {
        if ((error === undefined || isMember) && matchesSource(addresses, address)) resolve(true);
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
