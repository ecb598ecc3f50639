// The listening ports and the peer allowlist of an ensemble member. Both follow reconfigurations.

import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { EnsembleOptions, InputBody, PeerAddress, PeerPort } from '@corral/core';
import { timeShare } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { clientAddressesOf } from '@corral/protocol';
import type { EnsembleConfig, Member as MemberSpec } from '@corral/protocol';
import type { DynamicConfig } from '@corral/storage';
import type { MoveOptions } from '../net/client-listener.ts';
import type { ListenAddress, PeerEvents, PeerNetworkOptions } from '../net/peer-network.ts';
import { PeerNetwork } from '../net/peer-network.ts';
import { handshakeReporter } from '../logging/core-notes.ts';
import { LinkFailures } from './link-failures.ts';

export interface MemberParts {
  readonly ensemble: EnsembleOptions;
  readonly network: PeerNetworkOptions;
  /** Listen on every interface and not only on the address in the configuration. */
  readonly listenOnAll: boolean;
  /** Writes the dynamic configuration files; undefined if reconfig is disabled. */
  readonly dynamicConfig: DynamicConfig | undefined;
  /** Rebinds the client ports after a reconfiguration. */
  readonly moveClients: (own: MemberSpec, options: MoveOptions) => Promise<void>;
}

const retryMs = 250;
/** Bind retries between log lines. The first failure is not logged: members that swap ports free them shortly. */
const retriesPerLog = 120;
/** DNS refresh interval, so that the members' last known addresses stay current without new connections. */
const refreshMs = 30_000;

export class MemberPorts {
  readonly network: PeerNetwork;
  readonly failures = new LinkFailures();
  readonly #parts: MemberParts;
  readonly #logger: Logger;
  #isClosed = false;
  #isCutOff = false;
  /** Aborts the pending rebind when a newer configuration arrives. */
  #moving = new AbortController();
  #refreshing: NodeJS.Timeout | undefined;
  #activeConfig: EnsembleConfig;
  /** The last configuration whose client address was bound. */
  #clientConfig: EnsembleConfig;
  #isClientMoving = false;

  constructor(parts: MemberParts, logger: Logger, feed: (input: InputBody) => void) {
    const { config, nextConfig } = parts.ensemble;
    this.#parts = parts;
    this.#logger = logger;
    this.#activeConfig = config;
    this.#clientConfig = config;
    const events = eventsOf(feed, logger, this.failures);
    this.network = new PeerNetwork(parts.network, {
      ...events,
      opened: (link, port, dial) => {
        if (this.#isCutOff) link.socket.destroy();
        events.opened(link, port, dial);
      },
    });
    this.#allowMembers(config, nextConfig);
  }

  dial(dial: number, port: PeerPort, addresses: readonly PeerAddress[]): void {
    this.failures.dialing(dial, port, addresses);
    this.network.dial(dial, port, addresses);
  }

  /** During a reconfiguration, members of both the old and the new configuration may connect. */
  #allowMembers(...configs: readonly (EnsembleConfig | undefined)[]): void {
    const members = configs.flatMap((config) => [...(config?.members.values() ?? [])]);
    this.#parts.network.known.setMembers(members.flatMap(({ addresses }) => addresses.map(({ host }) => host)));
  }

  /** Opens the quorum and election ports. A server that is in no configuration yet needs none. */
  async listen(): Promise<void> {
    const { config, nextConfig, sid } = this.#parts.ensemble;
    const own = config.members.get(sid) ?? nextConfig?.members.get(sid);
    for (const { port, host, number } of this.#addressesOf(own)) await this.network.listen(port, host, number);
    if (this.#isClosed) return;
    const { known } = this.#parts.network;
    known.refresh();
    this.#refreshing = setInterval(() => known.refresh(), refreshMs).unref();
  }

  #addressesOf(own: MemberSpec | undefined): ListenAddress[] {
    const hostOf = (host: string): string | undefined => (this.#parts.listenOnAll ? undefined : host);
    return (own?.addresses ?? []).flatMap(({ host, quorumPort, electionPort }) => [
      { port: 'election' as const, host: hostOf(host), number: electionPort },
      { port: 'quorum' as const, host: hostOf(host), number: quorumPort },
    ]);
  }

  /** Rebinds to the addresses of a new configuration. A removed server keeps its ports. */
  #move(config: EnsembleConfig): void {
    const own = config.members.get(this.#parts.ensemble.sid);
    this.#moving.abort();
    if (own === undefined || this.#isClosed) return;
    const { signal } = (this.#moving = new AbortController());
    void this.#retry('quorum or election address', signal, () => this.network.moveTo(this.#addressesOf(own), signal));
    void this.#retry('client address', signal, () => this.#moveClients(config, own, signal));
  }

  async #moveClients(config: EnsembleConfig, own: MemberSpec, signal: AbortSignal): Promise<void> {
    if (clientAddressesOf(own).length === 0) return;
    const { sid, client, secureClient } = own;
    const before = this.#clientConfig.members;
    const bound = before.get(sid);
    if (this.#isClientMoving || !isDeepStrictEqual([client, secureClient], [bound?.client, bound?.secureClient])) {
      const isReassigned = (port: number): boolean =>
        [...config.members.values()].some(
          (member) => uses(member, port) && (member.sid === sid || !uses(before.get(member.sid), port)),
        );
      this.#isClientMoving = true;
      await this.#parts.moveClients(own, { signal, isReassigned });
      this.#isClientMoving = false;
    }
    this.#clientConfig = config;
  }

  /**
   * Retries `bind` until aborted: the configuration is committed, and the other members already use the new address.
   */
  async #retry(what: string, signal: AbortSignal, bind: () => Promise<void>): Promise<void> {
    for (let retries = 0; !signal.aborted; retries++) {
      try {
        await bind();
        if (retries > 1) this.#logger.info({ retries }, `the new ${what} is bound`);
        return;
      } catch (error) {
        if (error !== signal.reason && retries % retriesPerLog === 1)
          this.#logger.error(
            { error: (error as Error).message },
            `the new ${what} cannot be bound; retrying every ${retryMs} ms`,
          );
      }
      await sleep(retryMs, undefined, { ref: false });
    }
  }

  configured(which: 'next' | 'active', config: EnsembleConfig): void {
    if (which === 'active') {
      this.#activeConfig = config;
      this.#move(config);
    }
    this.#allowMembers(this.#activeConfig, config);
    this.#parts.network.known.refresh();
  }

  /** Simulates a network partition for `corral dev`: while set, every peer connection is destroyed. */
  cutOff(isCutOff: boolean): void {
    this.#isCutOff = isCutOff;
    if (isCutOff) for (const { socket } of this.network.connections.values()) socket.destroy();
  }

  close(): void {
    this.#isClosed = true;
    this.#moving.abort();
    clearInterval(this.#refreshing);
    this.network.close();
  }
}

const uses = (member: MemberSpec | undefined, port: number): boolean =>
  member !== undefined &&
  (clientAddressesOf(member).some((address) => address.port === port) ||
    member.addresses.some(({ quorumPort, electionPort }) => port === quorumPort || port === electionPort));

function eventsOf(feed: (input: InputBody) => void, logger: Logger, failures: LinkFailures): PeerEvents {
  const logHandshake = handshakeReporter(logger, 'between members');
  return {
    opened(link, port, dial) {
      if (dial !== undefined) failures.dialEnded(dial, undefined, performance.now());
      feed({ kind: 'peerOpened', connection: link.id, link, port, dial });
    },
    received: ({ id: connection }, bytes) =>
      feed({ kind: 'peerReceived', connection, bytes, start: 0, end: bytes.length }),
    drained(link) {
      const input = { kind: 'peerDrained', connection: link.id } as const;
      if (!link.takeYield()) return feed(input);
      void timeShare.slice('files').then(() => {
        if (link.socket.destroyed) return;
        feed(input);
        // The core sends more in its next turn. Only a turn within the slice counts as bulk work.
        feed({ kind: 'turn' });
      });
    },
    closed: ({ id: connection }) => feed({ kind: 'peerClosed', connection }),
    dialFailed(dial, reason) {
      failures.dialEnded(dial, reason, performance.now());
      feed({ kind: 'dialFailed', dial, reason });
    },
    refused(port, reason) {
      failures.refused(port, reason, performance.now());
      logger.warn({ port }, `${port} port: ${reason}`);
    },
    handshakeFailed(address, reason) {
      // The address of an outgoing handshake has a port, and its failure arrives as that of the dial.
      if (isIP(address) !== 0)
        failures.refused('quorum or election', `the handshake with ${address} failed: ${reason}`, performance.now());
      logHandshake(address, reason);
    },
  };
}
