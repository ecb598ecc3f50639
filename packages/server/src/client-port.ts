// Wires the client listener to the settings, the client threads and the engine.

import { isMainThread } from 'node:worker_threads';
import { ConfigError, superSubjects } from '@corral/config';
import type { Config } from '@corral/config';
import { RepeatedNotes, originOf } from '@corral/core';
import {
  ClientListener,
  ClientThreads,
  FairReads,
  MainSockets,
  answerFourLetterWord,
  argumentBytesOf,
  clientsMax,
  endpointOf,
  handshakeReporter,
  matchFourLetterWord,
  usesInternals,
} from '@corral/member';
import type { Client, EngineHost, HostStatus, ThreadOptions, TlsInfo } from '@corral/member';
import { isWindows, timeShare } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { identitiesOf, saslUsersOf } from '@corral/security';
import type { Chain, Holder, Security, Tls } from '@corral/security';

interface Server {
  readonly config: Config;
  readonly host: EngineHost;
  readonly security: Security;
  /** Not read until a client connects, so it may be assigned late. */
  readonly facts: HostStatus;
}

/**
 * Creates the client I/O threads; undefined if the main thread serves the sockets. Throws ConfigError if this runtime
 * cannot move sockets between threads.
 */
export function clientThreads(
  config: Config,
  tls: Tls | undefined,
  logger: Logger,
  hooks: Pick<ThreadOptions, 'failed' | 'sampled'>,
): ClientThreads | undefined {
  if (config.threads === 0) return undefined;
  // Client threads pass sockets by file descriptor. Windows exposes none, and a server inside a worker would close
  // stale descriptors on exit, which may belong to other files by then.
  if (isWindows() || !isMainThread)
    throw new ConfigError(['threads: not available on Windows or inside a worker thread; set threads=0']);
  if (!usesInternals()) {
    const reason = `client threads need nodeInternals, which is off on this server (Node ${process.versions.node})`;
    logger.warn({ key: 'threads', reason }, 'setting ignored');
    return undefined;
  }
  return new ClientThreads({ count: config.threads, tickMs: config.tickTimeMs, tls, ...hooks });
}

export function clientPort(
  server: Server,
  threads: ClientThreads | undefined,
  tls: Tls | undefined,
  logger: Logger,
): ClientListener {
  const { config, host } = server;
  const reads = new FairReads(host, timeShare);
  const chains = new WeakMap<Client, Chain>();
  const listener = new ClientListener(
    {
      host: config.clientPortAddress,
      port: config.clientPort,
      secure: tls && securePortOf(config, tls),
      handshakes: {
        max: config.handshakesMax,
        timeoutMs: config.sessionlessCnxnTimeoutMs,
        failed: handshakeReporter(logger, 'client port'),
      },
      isIpv4Only: config.isIpv4Only,
      isLocalByDefault: config.isLocalByDefault,
      warn: (message) => logger.warn({}, `client port: ${message}`),
      backlog: config.clientPortListenBacklog,
      perAddressMax: config.maxClientCnxns,
      totalMax: clientsMax(config.maxCnxns),
      keepAlive: config.clientTcpKeepAlive,
      sockets: threads ?? new MainSockets(tls),
    },
    {
      opened: (client, tlsInfo) => {
        reads.opened(client);
        if (tlsInfo.chain !== undefined) chains.set(client, tlsInfo.chain);
        opened(server, client, tlsInfo);
      },
      // A client thread serves from its cache once the core has no request of the connection, so none may be held back.
      received:
        threads === undefined
          ? reads.received.bind(reads)
          : ({ link }, bytes, start, end) => void host.received(link, bytes, start, end),
      drained: ({ link }, hadToWait) => host.drained(link, hadToWait),
      answered: ({ link }, answers) => host.answered(link, answers),
      closed: (client, wasCutOff) => {
        reads.release(client);
        server.facts.security.clientCertificates.closed(client);
        host.closed(client.link, wasCutOff);
      },
      refused: refusalReporter(logger),
      word: (client, bytes) => answerWord(server, client, bytes),
    },
  );
  server.security.clientHolders.track('client port', () => holdersOf(listener, host, chains));
  return listener;
}

const securePortOf = (config: Config, { revokes }: Tls) => ({
  host: config.secureClientPortAddress,
  port: config.secureClientPort,
  isUnified: config.clientPortUnification,
  revokes,
});

function holdersOf({ connections }: ClientListener, host: EngineHost, chains: WeakMap<Client, Chain>): Holder[] {
  const known = host.engine.inspect().connections;
  return Array.from(connections, ([id, client]) => ({
    chain: chains.get(client),
    users: saslUsersOf(known.get(id)?.identities ?? []),
    end: () => client.link.cut(),
  }));
}

function opened({ config, host, facts }: Server, client: Client, tlsInfo: TlsInfo): void {
  facts.security.clientCertificates.opened(client, tlsInfo);
  const origin = originOf(client.address, tlsInfo.isSecure);
  host.opened(client.link, {
    ...origin,
    identities: [...origin.identities, ...identitiesOf(tlsInfo.subject, superSubjects(config))],
  });
}

/** Logs refused connections, once a minute per address and reason. A failed accept has no address. */
function refusalReporter(logger: Logger): (address: string, reason: string) => void {
  const notes = new RepeatedNotes((level, message, facts) => logger[level](facts, message));
  return (address, reason) =>
    notes.write(performance.now(), `${address} ${reason}`, 'warn', 'connection refused', { address, reason });
}

/** Responds to a four-letter word and closes the connection. Returns false if the bytes are not one. */
function answerWord({ facts, host }: Server, client: Client, bytes: Uint8Array): boolean {
  const word = matchFourLetterWord(bytes, 0);
  if (word === undefined) return false;
  const argument = bytes.slice(4, 4 + argumentBytesOf(word));
  facts.wordAnswered();
  const identities = host.engine.inspect().connections.get(client.link.id)?.identities;
  void client.sendText(answerFourLetterWord(word, facts, { callerAddress: endpointOf(client), identities, argument }));
  return true;
}
