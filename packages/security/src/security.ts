// Holds the keys, certificates and users of a server. They are loaded at startup and reloaded when their files change.
//
// A reload ends a connection only on proof of a revocation or a removed user. A dropped CA or a new password is also
// the last step of a rotation, which must not cost sessions.

import {
  adminAcceptsClients,
  hasAdminTls,
  hasClientTls,
  hasMemberTls,
  hasMetricsTls,
  requiredSchemes,
  tlsSettingsOf,
} from '@corral/config';
import type { Config, LoadedConfig, TlsSettings } from '@corral/config';
import type { Credentials } from '@corral/kerberos';
import { isLoopbackAddress } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { saslServices, systemNames } from '@corral/protocol';
import type { Member, SaslAcceptor } from '@corral/protocol';
import { isRevoked } from './chains.ts';
import { ClientCertificates } from './client-certificates.ts';
import { daysUntil, warningDays } from './expiry.ts';
import { Holders } from './holders.ts';
import { ClientLogins } from './kerberos/client-logins.ts';
import { Kerberos } from './kerberos/kerberos.ts';
import { userMapper } from './kerberos/principals.ts';
import { certificateProblems, namesToLookUp } from './member-certificates.ts';
import { RemovedUsers } from './removed-users.ts';
import { revocationProblems } from './revocation-problems.ts';
import type { TlsProblem } from './revocation-problems.ts';
import { describeExpiry, loadTlsContext, reloadPart, skippedProtocols, storeNames } from './tls-context.ts';
import type { Expiry, Tls, TlsContext } from './tls-context.ts';
import { acceptorFor, clientAcceptor, loadClientKey, loadClientUsers, loadMemberLogins } from './users.ts';
import type { MemberLogins } from './users.ts';
import { WatchedFiles } from './watched-files.ts';
import { namesHost, subjectOf } from './x509.ts';

const pollMs = 500;

const dayMs = 86_400_000;

type SecurityConfig = Pick<LoadedConfig, 'config' | 'ensemble'>;

function loadClients(config: Config) {
  const key = loadClientKey(config);
  return { users: loadClientUsers(config), kerberos: key && { key, userOf: userMapper(config) } };
}

export class Security {
  readonly clientTls: Tls | undefined;
  readonly memberTls: Tls | undefined;
  readonly adminTls: Tls | undefined;
  readonly metricsTls: Tls | undefined;
  /** Begins the SASL exchange of a client. */
  readonly acceptSasl: (() => SaslAcceptor) | undefined;
  /** The names of the users that clients can log in as by SASL. */
  readonly userNames: () => Iterable<string>;
  readonly memberLogins: (() => MemberLogins) | undefined;
  readonly clientLogins = new ClientLogins();
  readonly clientCertificates = new ClientCertificates();
  readonly clientHolders = new Holders((chain) => this.clientTls?.revokes(chain) === true);
  readonly memberHolders = new Holders((chain) => this.memberTls?.revokes(chain) === true);
  readonly #removedUsers = new Map<Holders, RemovedUsers>();
  readonly #kerberos: Kerberos;
  readonly #clients: WatchedFiles<ReturnType<typeof loadClients>>;
  readonly #loaded: SecurityConfig;
  readonly #watched: Pick<WatchedFiles<unknown>, 'poll' | 'problem'>[] = [];
  readonly #contexts = new Map<TlsSettings['prefix'], WatchedFiles<TlsContext>>();
  readonly #settings: TlsSettings[] = [];

  /** Throws ConfigError when a file cannot be used. */
  constructor(loaded: SecurityConfig) {
    const { config, ensemble } = loaded;
    const hasPeerTls = ensemble !== undefined && hasMemberTls(config);
    this.#loaded = loaded;
    if (hasClientTls(config)) this.clientTls = this.#tls(tlsSettingsOf(config, 'ssl'), config.certReload);
    if (hasMetricsTls(config)) this.metricsTls = this.#tls(metricsTlsOf(config), true);
    const sharesMemberTls = hasAdminTls(config) && !adminAcceptsClients(config);
    if (adminAcceptsClients(config))
      this.adminTls = { ...this.clientTls!, clientAuth: config.adminNeedClientAuth ? 'need' : 'want' };
    if (hasPeerTls || sharesMemberTls) {
      const tls = this.#tls(tlsSettingsOf(config, 'ssl.quorum'), config.quorumCertReload);
      if (hasPeerTls) this.memberTls = tls;
      if (sharesMemberTls)
        this.adminTls = { ...tls, clientAuth: config.adminNeedClientAuth ? 'need' : 'none', verifiesCallers: false };
    }
    this.#kerberos = new Kerberos(loaded);
    const clients = (this.#clients = this.#watch('users', [config.jaasFile, config.usersFile], () =>
      loadClients(config),
    ));
    this.#removedUsers.set(this.clientHolders, new RemovedUsers(clients, () => clients.value.users));
    this.userNames = () => clients.value.users?.keys() ?? [];
    if (clients.value.kerberos !== undefined || clientAcceptor(config, () => clients.value.users) !== undefined)
      this.acceptSasl = () => this.#clientExchange();
    if (ensemble !== undefined && config.quorumSasl) {
      const logins = this.#watch('logins of members', [config.jaasFile], () => loadMemberLogins(config));
      this.memberLogins = () => ({ ...logins.value, kerberos: this.#kerberos });
      this.#removedUsers.set(this.memberHolders, new RemovedUsers(logins, () => logins.value.users));
    }
  }

  #clientExchange(): SaslAcceptor {
    const { users, kerberos } = this.#clients.value;
    const digest = acceptorFor(saslServices.clients, () => this.#clients.value.users);
    if (kerberos === undefined) return digest;
    return this.clientLogins.acceptor(this.#kerberos.acceptor(kerberos.key, kerberos.userOf), users && digest);
  }

  /** The JAAS sections that use Kerberos. */
  get kerberosLogins(): Readonly<Record<'server' | 'quorumServer' | 'quorumLearner', Credentials | undefined>> {
    const { key, own } = this.memberLogins?.() ?? {};
    const quorumLearner = own === undefined || 'password' in own ? undefined : own;
    return { server: this.#clients.value.kerberos?.key, quorumServer: key, quorumLearner };
  }

  /** Starts the Kerberos helper if it is needed. Throws ConfigError if the library or a key is missing. */
  async checkKerberos(): Promise<void> {
    for (const login of Object.values(this.kerberosLogins)) if (login !== undefined) await this.#kerberos.check(login);
  }

  /** Ends the Kerberos helper, and drops the logins in progress. */
  close(): void {
    this.clientLogins.answer = () => undefined;
    this.#kerberos.close();
  }

  #watch<T>(...parts: ConstructorParameters<typeof WatchedFiles<T>>): WatchedFiles<T> {
    const watched = new WatchedFiles(...parts);
    if (watched.files.length > 0) this.#watched.push(watched);
    return watched;
  }

  #tls(settings: TlsSettings, reloads: boolean): Tls {
    const { prefix, crlFile } = settings;
    const stores = storeNames.flatMap((store) => [settings[store], settings[`${store}PasswordPath`]]);
    const files = reloads ? [...stores, crlFile] : [];
    const context = this.#watch(
      `certificates of ${prefix}.*`,
      files,
      (previous?: TlsContext) => loadTlsContext(settings, Date.now(), previous),
      (previous) => reloadPart(settings, Date.now(), previous),
    );
    this.#contexts.set(prefix, context);
    this.#settings.push(settings);
    const sideOf = (role?: 'dialing') => (role === 'dialing' ? context.value.dialing : context.value);
    const { clientAuth, verifiesHosts, firstByteMs } = settings;
    const verifiesCallers = verifiesHosts && settings.verifiesCallers;
    return {
      prefix,
      clientAuth,
      verifiesHosts,
      verifiesCallers,
      firstByteMs,
      context: (role) => sideOf(role).secureContext,
      contextOptions: (role) => sideOf(role).options,
      revokes: (chain) => isRevoked(chain, context.value.crls),
    };
  }

  #poll(logger: Logger, now: number): void {
    const isReloaded = this.#watched.map((watched) => watched.poll(logger, now)).includes(true);
    for (const holders of [this.clientHolders, this.memberHolders]) {
      const removed = this.#removedUsers.get(holders)?.poll(logger, now) ?? new Set();
      if (isReloaded || removed.size > 0) holders.review(removed, logger);
    }
  }

  /** Polls the files, and logs the warnings now and once a day. Returns a function that stops both. */
  start(logger: Logger): () => void {
    const warn = (): void => this.warnings().forEach((warning) => logger.warn({}, warning));
    const poll = (): void => this.#poll(logger, performance.now());
    const timers = [setInterval(warn, dayMs), ...(this.#watched.length > 0 ? [setInterval(poll, pollMs)] : [])];
    if (this.clientTls !== undefined) timers.push(this.clientCertificates.start(logger));
    if (this.#namesToLookUp.length === 0) warn();
    else void this.lookUpOwnHost().then(warn);
    return () => timers.forEach(clearInterval);
  }

  /** The TLS contexts in use, by the prefix of their settings. */
  get contexts(): ReadonlyMap<TlsSettings['prefix'], Pick<WatchedFiles<TlsContext>, 'value' | 'problem'>> {
    return this.#contexts;
  }

  get #expiries(): Expiry[] {
    return [...this.#contexts.values()].flatMap(({ value }) => value.expiries);
  }

  /** True if the certificate of the client port is valid for `host`. */
  servesClientsAs(host: string): boolean {
    const context = this.#contexts.get('ssl');
    return context !== undefined && namesHost(context.value.certificate, host);
  }

  /** Days until the first certificate or CRL expires; undefined without TLS. */
  daysLeft(now = Date.now()): number | undefined {
    return this.#contexts.size === 0 ? undefined : daysUntil(Math.min(...this.#expiries.map(({ at }) => at)), now);
  }

  /** True if members do not authenticate each other, and not all of them are on this machine. */
  get isOpenEnsemble(): boolean {
    const { config, ensemble } = this.#loaded;
    if (ensemble === undefined || authenticatesMembers(config)) return false;
    const addresses = [...ensemble.config.members.values()].flatMap((member) => member.addresses);
    return (
      config.quorumListenOnAllIps || addresses.some(({ host }) => host !== 'localhost' && !isLoopbackAddress(host))
    );
  }

  /** The subset of `warnings` that prevents this member from joining the ensemble. */
  joinProblems(now = Date.now()): string[] {
    if (this.memberTls === undefined) return [];
    const { sslQuorum } = this.#loaded.config;
    const context = this.#contexts.get('ssl.quorum')!.value;
    const expired = context.expiries.filter(({ at }) => sslQuorum && at <= now);
    return [
      ...new Set(expired.map((expiry) => describeExpiry(expiry, now))),
      ...certificateProblems(this.#member, this.memberTls, context, sslQuorum),
    ];
  }

  /** The subset of `warnings` about files that lock peers out, or that admit a revoked certificate. */
  accessProblems(now = Date.now()): TlsProblem[] {
    const found = this.#settings.flatMap((one) => revocationProblems(one, this.#contexts.get(one.prefix)!, now));
    const { users, kerberos } = this.#clients.value;
    if (requiredSchemes(this.#loaded.config).join() === 'sasl' && kerberos === undefined && !users?.size)
      found.push({ text: 'nobody is admitted: SASL is required of clients, but there are no users', isFailure: true });
    return found;
  }

  /** Names the ports that ask for certificates, but on which none can be revoked. */
  withoutLists(): string[] {
    return this.#settings
      .filter(
        ({ prefix, crlFile, clientAuth }) => prefix !== 'metricsProvider.ssl' && !crlFile && clientAuth !== 'none',
      )
      .map(({ prefix }) => `${prefix}.crl.location is not set, so revoking a certificate has no effect`);
  }

  get #member(): Member | undefined {
    const { ensemble } = this.#loaded;
    return ensemble?.config.members.get(ensemble.sid);
  }

  get #namesToLookUp(): string[] {
    if (this.memberTls?.verifiesHosts !== true) return [];
    return namesToLookUp(this.#member, this.#contexts.get('ssl.quorum')!.value.certificate);
  }

  /** Resolves the names that `joinProblems` needs to match this member's certificate with its server.N host. */
  async lookUpOwnHost(): Promise<void> {
    const { resolver } = systemNames(process);
    await Promise.all(this.#namesToLookUp.map((name) => new Promise((done) => resolver.refresh(name, done))));
  }

  /** Describes the kinds of TLS peer that ZooKeeper accepts and Corral refuses, for the operator to check. */
  refusedPeers(now = Date.now()): string[] {
    return [...this.#contexts].flatMap(
      ([
        prefix,
        {
          value: { trusted },
        },
      ]) => {
        const valid = new Set(trusted.filter(({ validTo }) => Date.parse(validTo) > now).map(subjectOf));
        const expired = trusted.map(subjectOf).filter((subject) => !valid.has(subject));
        const cases = [
          'a certificate signed with SHA-1',
          ...(this.#loaded.config[`${prefix}.cipherSuites`] === undefined ? ['only CBC cipher suites'] : []),
          ...(expired.length === 0
            ? []
            : [`a certificate that is trusted only through the expired ${expired.join('; ')}`]),
        ];
        return `${prefix}.*: unlike ZooKeeper, Corral refuses a peer with ${cases.join(', or with ')}`;
      },
    );
  }

  /** Security problems that do not prevent startup but need an operator's attention. */
  warnings(now = Date.now()): string[] {
    const expiring = this.#expiries
      .filter(({ at }) => daysUntil(at, now) < warningDays)
      .map((expiry) => describeExpiry(expiry, now));
    const problems = this.#watched.flatMap(({ problem }) => problem ?? []);
    for (const prefix of this.#contexts.keys())
      problems.push(...skippedProtocols(tlsSettingsOf(this.#loaded.config, prefix)));
    const { sessionPasswords, superDigest } = this.#loaded.config;
    if (superDigest !== undefined && !/^[^:]*:[A-Za-z\d+/]{20,}={0,2}$/.test(superDigest.reveal()))
      problems.push('superDigest matches no password: set it to the output of corral acl hash, without "digest:"');
    if (sessionPasswords !== 'keyed')
      problems.push(`session.passwords=${sessionPasswords} lets any client take over the session of another`);
    return [
      ...new Set([
        ...expiring,
        ...problems,
        ...this.joinProblems(now),
        ...this.accessProblems(now).map(({ text }) => text),
      ]),
      ...(this.isOpenEnsemble ? [openEnsemble] : []),
    ];
  }
}

function metricsTlsOf(config: Config): TlsSettings {
  const settings = tlsSettingsOf(config, 'metricsProvider.ssl');
  if (config['metricsProvider.ssl.needsClientAuth']) return { ...settings, clientAuth: 'need' };
  const wants = config['metricsProvider.ssl.wantsClientAuth'] && settings.trustStore !== undefined;
  return { ...settings, clientAuth: wants ? 'want' : 'none' };
}

const openEnsemble =
  'members do not have to authenticate: any host that passes the address check of the quorum and election ports ' +
  '(quorum.allowedAddresses) can read and change all data. Use sslQuorum=true without portUnification; see docs/guide/operate/secure.md';

const authenticatesMembers = (config: Config): boolean =>
  config.quorumSaslRequired ||
  (config.sslQuorum && !config.quorumPortUnification && config['ssl.quorum.clientAuth'] === 'need');
