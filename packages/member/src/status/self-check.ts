// What only a server itself knows for the diagnosis. Every caller of `vote` gets it, so it holds no secret, no hash of a
// password, and nothing about clients or nodes.

import {
  ConfigError,
  PropertySyntaxError,
  bareKey,
  byKey,
  comparedSettings,
  nearestKey,
  parseProperties,
  settings,
  valueText,
} from '@corral/config';
import type { Config, LoadedConfig, Setting } from '@corral/config';
import { isLoopbackAddress } from '@corral/platform';
import { formatHostPort } from '@corral/protocol';
import type { SelfCheck } from '@corral/protocol';
import { hashOfSet, readSecurityText } from '@corral/security';
import type { Security, TlsProblem } from '@corral/security';
import type { LinkFailure, LinkFailures } from '../host/link-failures.ts';
import { recentLatency } from '../metrics/replica-metrics.ts';
import type { EnsembleStatus, ServerStatus } from './server-status.ts';

/** Callers need no login, so they cannot make the server read its file more often than this. */
const rereadMs = 1000;

/** A reconfiguration moves these from zoo.cfg to the dynamic file. */
const dynamicKey = /^((server|group|weight)\.\d+|dynamicConfigFile|peerType|(secureC|c)lientPort(Address)?)$/;

type Entries = ReadonlyMap<string, string>;

/** Undefined if the file cannot be read. */
function entriesOf(file: string | undefined): Entries | undefined {
  try {
    const entries = file === undefined ? undefined : parseProperties(readSecurityText(file));
    return entries && new Map(entries.map(({ key, value }) => [key, value]));
  } catch (error) {
    if (error instanceof ConfigError || error instanceof PropertySyntaxError) return undefined;
    throw error;
  }
}

/** Of a secret or a file, only whether it is set; of the names of super users, only a hash. */
function publicText(key: string, config: Config): string | undefined {
  const name = byKey.get(key);
  if (name === undefined) return undefined;
  const [row, values]: [Setting<unknown>, unknown[]] = [settings[name], [config[name] ?? []].flat()];
  if (values.length === 0) return 'unset';
  if (row.kind.secret || key.endsWith('.location')) return 'set';
  return key.includes('superUser')
    ? `hash ${hashOfSet(values.map(String)).toString(16)}`
    : valueText(row, config[name]);
}

export class SelfChecks {
  readonly #loaded: Pick<LoadedConfig, 'configFile' | 'sources'>;
  readonly #security: Security;
  readonly #links: () => LinkFailures | undefined;
  readonly #misspelled: SelfCheck['misspelled'];
  readonly #started: Entries | undefined;
  #read: { readonly at: number; readonly entries: Entries | undefined };
  #access = { at: -Infinity, problems: [] as readonly TlsProblem[] };

  constructor(loaded: LoadedConfig, security: Security, links: () => LinkFailures | undefined) {
    this.#loaded = loaded;
    this.#security = security;
    this.#links = links;
    this.#misspelled = loaded.ignored.flatMap(({ key, reason }) => {
      const meant = reason.startsWith('unknown key') ? nearestKey(bareKey(key)) : undefined;
      return meant === undefined ? [] : { key, meant };
    });
    this.#started = entriesOf(loaded.configFile);
    this.#read = { at: performance.now(), entries: this.#started };
  }

  report(facts: ServerStatus): SelfCheck {
    const { config } = facts;
    const ensemble = facts.ensemble();
    const fsyncs = facts.metrics.summary('fsynctime');
    const now = performance.now();
    const { contexts } = this.#security;
    const access = this.#accessProblems(now);
    return {
      time: facts.now(),
      settings: this.#settings(config),
      misspelled: this.#misspelled,
      edited: this.#edited(config, now),
      tls_problems: [
        ...[...contexts.values()].flatMap(({ problem }) => problem ?? []),
        ...this.#security.joinProblems(),
        ...access.filter(({ isFailure }) => !isFailure).map(({ text }) => text),
      ],
      access_failures: access.filter(({ isFailure }) => isFailure).map(({ text }) => text),
      // The image's variable opens the port inside a container, which need not publish it.
      is_admin_open: !isLoopbackAddress(config.adminAddress) && !this.#loaded.sources.adminAddress.startsWith('ZOO_'),
      fsync_ms: { last: fsyncs.last, median: fsyncs.recentPercentile(0.5) || 0 },
      latency_ms: recentLatency(facts.metrics),
      learners: (ensemble?.learners ?? [])
        .filter(({ isSynced }) => isSynced)
        .map(({ sid, queuedMs = 0 }) => ({ id: sid, queued_ms: queuedMs })),
      link_failures: (this.#links()?.recent(now) ?? []).flatMap((failure) => linkJson(failure, ensemble!, now)),
    };
  }

  /** Anyone may ask for a report, and a revocation list can be long. */
  #accessProblems(now: number): readonly TlsProblem[] {
    if (now - this.#access.at >= rereadMs) this.#access = { at: now, problems: this.#security.accessProblems() };
    return this.#access.problems;
  }

  /** A member without TLS on a port says nothing about the settings of that TLS. */
  #settings(config: Config): SelfCheck['settings'] {
    const { contexts } = this.#security;
    const applies = (key: string): boolean =>
      key.startsWith('ssl.quorum.')
        ? contexts.has('ssl.quorum')
        : contexts.has('ssl') || !/^(ssl\.|X509|admin\.cert)/.test(key);
    return Object.fromEntries(
      comparedSettings.filter(applies).flatMap((key) => {
        const text = publicText(key, config);
        return text === undefined ? [] : [[key, text]];
      }),
    );
  }

  /** Only known keys, because a stray line may be a password. A hot setting may have been changed in both places. */
  #edited(config: Config, now: number): string[] {
    if (now - this.#read.at > rereadMs) this.#read = { at: now, entries: entriesOf(this.#loaded.configFile) };
    const [before, after] = [this.#started, this.#read.entries];
    if (before === undefined || after === undefined) return [];
    return [...new Set([...before.keys(), ...after.keys()])].filter((key) => {
      if (before.get(key) === after.get(key)) return false;
      if (dynamicKey.test(key)) return !config.reconfigEnabled;
      const name = byKey.get(bareKey(key));
      const row: Setting<unknown> | undefined = name && settings[name];
      return row !== undefined && (row.isHot !== true || valueText(row, config[name!]) !== after.get(key));
    });
  }
}

/** Leaves out a dial to a server that is no member. */
function linkJson(
  { port, dialed, reason, at }: LinkFailure,
  { config }: EnsembleStatus,
  now: number,
): SelfCheck['link_failures'] {
  const target = [...config.members.values()].find(({ addresses }) =>
    addresses.some(({ host, quorumPort, electionPort }) =>
      dialed.some((one) => one.host === host && [quorumPort, electionPort].includes(one.port)),
    ),
  );
  if (target === undefined && dialed.length > 0) return [];
  return [
    {
      server: target?.sid ?? null,
      peer: dialed.map(formatHostPort).join(', '),
      port,
      reason,
      age_ms: Math.round(now - at),
    },
  ];
}
