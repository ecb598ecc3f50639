// The one way from a command to admin ports: it finds them, says whose they are, and sends the requests.
//
// An instance remembers what it has learned, so that a silent member costs a command one timeout. A command that waits
// or keeps running calls `retry` before each round, or makes a new instance.

import { askAdmin, askByWord } from '@corral/admin-client';
import type { AdminPort, AdminResult, Fetch, Port, ServerFacts } from '@corral/admin-client';
import { apiBase } from '@corral/api';
import { formatHostPort } from '@corral/protocol';
import type { AdminCommandName } from '@corral/protocol';
import { queryTimeoutMs, serversOf } from '../connection/servers.ts';
import type { Target } from '../connection/target.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import { Courier } from './courier.ts';
import type { Destination } from './courier.ts';
import { AdminError, isDenied } from './failures.ts';
import type { Failure, Result } from './failures.ts';
import {
  anonymous,
  checkHeader,
  headersFor,
  identityOf,
  isPrivate,
  isSafeFor,
  saslLoginOf,
  withoutTls,
} from './passwords.ts';
import type { Login } from './passwords.ts';
import {
  askOwner,
  checkGuessedAdmin,
  defaultPort,
  guessedAdmin,
  offersHttps,
  reportedAdmin,
} from './reported-admin.ts';
import type { Owner, Unconfirmed } from './reported-admin.ts';
import { adminAddresses, configuredMembers } from './servers.ts';
import { Silence, isSilence, isThisMachine, knock, withoutMachines } from './silence.ts';
import { isVote, voteAtClientPort, voteIn } from './votes.ts';
import type { NoAnswer, Vote } from './votes.ts';

export interface Admin extends Destination {
  /** Set for a guessed port: why the server has not confirmed one. */
  readonly doubt?: Unconfirmed;
  /** Set if there is no port to try. Every request then fails with this reason, so that the member is not overlooked. */
  readonly failure?: string;
}

type Report = Port | Unconfirmed;

/** `safe members` leaves out a member that --server does not name, if its port would expose the caller's identity. */
type Which = 'named' | 'all members' | 'safe members';

/** The limit on --timeout for commands that show a current state, which a stalled member must not hold up. */
export const briefTimeoutMs = 5000;
/** The share of a short timeout that is kept for the admin port of a member whose client port is silent. */
const adminShare = 1 / 4;

const ofAnother = ({ at }: Vote): NoAnswer => ({ at, failure: 'another server answers' });

export class AdminPorts {
  readonly target: Target;
  readonly timeout: number;
  readonly courier: Courier;
  readonly #queryMs: number;
  /** By client address. */
  readonly #reports = new Map<string, Report>();
  /** The client addresses that are to be asked again. */
  #outdated = new Set<string>();
  #silence = new Silence();
  #hasFailed = false;
  readonly #mentioned = new Set<string>();

  constructor({ target, timeout }: Pick<GlobalOptions, 'target' | 'timeout'>, timeoutMax = Infinity) {
    this.target = target;
    this.timeout = Math.min(timeout, timeoutMax);
    this.#queryMs = Math.min(Math.ceil(this.timeout * (1 - adminShare)), queryTimeoutMs);
    this.courier = new Courier(target, this.#queryMs);
  }

  /** The addresses in --admin, or else the AdminServers of --server or of all members: as reported, or as guessed. */
  async find(admin: string | undefined, which: Which = 'named'): Promise<Admin[]> {
    const address = serversOf(this.target);
    if (admin !== undefined) return adminAddresses(admin, address);
    const deadline = performance.now() + this.timeout;
    const named = await Promise.all(address.endpoints.map((endpoint) => this.#report(endpoint)));
    const others = which === 'named' ? [] : await this.#otherMembers();
    const reports = [...named, ...(await Promise.all(others.map((endpoint) => this.#reportOfMember(endpoint))))];
    const endpoints = [...address.endpoints, ...others];
    const confirmed = reports.filter((report) => 'host' in report);
    const all = await Promise.all(endpoints.map((one, at) => this.#choose(one, reports[at], confirmed, deadline)));
    const kept = all.filter(
      (port, at) => which !== 'safe members' || at < named.length || isSafeFor(this.target, port),
    );
    const found = new Map<string, Admin>();
    for (const [at, port] of kept.entries()) {
      const { doubt } = port;
      // On a shared host, the guess for one server may be the port that another has confirmed.
      if (doubt === undefined || !confirmed.some((one) => formatHostPort(one) === formatHostPort(port)))
        found.set(formatHostPort(port), port);
      else if (at < named.length && doubt.clientPort !== undefined)
        found.set(formatHostPort(endpoints[at]), { ...endpoints[at], doubt, failure: doubt.failure! });
    }
    const check = async (port: Admin): Promise<void> => {
      const here = endpoints.filter(({ host }) => host === port.host);
      if (port.doubt === undefined || !address.endpoints.some(({ host }) => host === port.host)) return;
      checkGuessedAdmin(await this.ask(port, 'configuration', { login: anonymous }), here);
    };
    await Promise.all(Array.from(found.values(), check));
    return [...found.values()];
  }

  /** The AdminServer of one client port. The caller must check whose it is if it has a `doubt`. */
  async of(endpoint: Port): Promise<Admin> {
    const deadline = performance.now() + this.timeout;
    return this.#choose(endpoint, await this.#report(endpoint), [], deadline);
  }

  /** The AdminServer of one client port, for a caller that never guesses. */
  async confirmed(endpoint: Port): Promise<Admin | Unconfirmed> {
    const report = await this.#report(endpoint);
    if ('reason' in report) return report;
    return { ...report, clientPort: endpoint, ...(!isSafeFor(this.target, report) && { withheld: withoutTls }) };
  }

  /**
   * The AdminServer of the member that has given `vote`, or advice if this machine cannot reach it. It is never a guess,
   * and never a remembered answer: what is sent there decides who votes.
   */
  async ofVoter(vote: Vote): Promise<Admin | string> {
    const { id, admin } = vote;
    if (admin === undefined)
      return `server ${id} reports no AdminServer: set admin.enableServer=true, or name it with --admin`;
    const reply = await this.#sameVoterAt(admin, vote);
    if (isVote(reply)) return admin;
    const loopback = { ...admin, host: 'localhost' };
    if ((await isThisMachine(admin.host)) && isVote(await this.#sameVoterAt(loopback, vote))) return loopback;
    return (
      `the AdminServer of server ${id} is not at ${reply.at}: ${reply.failure}. ` +
      `Use --admin, or run this command on the machine of server ${id}`
    );
  }

  /** The votes at the addresses in --admin, or else of the servers in --server. */
  votes(admin: string | undefined): Promise<(Vote | NoAnswer)[]> {
    const servers = serversOf(this.target);
    return Promise.all(
      admin === undefined
        ? servers.endpoints.map((endpoint) => this.#voteOf(endpoint))
        : adminAddresses(admin, servers).map((port) => this.voteAt(port)),
    );
  }

  /** Retries without TLS: a member with both client ports lists only the plaintext one in the configuration. */
  async voteOfMember(endpoint: Port): Promise<Vote | NoAnswer> {
    const reply = await this.#voteOf(endpoint);
    if (isVote(reply) || reply.isForbidden === true || endpoint.tls === undefined) return reply;
    return this.#voteOf({ ...endpoint, tls: undefined });
  }

  /** Asks without a login. The vote of another server than the `wanted` one counts as no answer. */
  async voteAt(port: Admin, wanted: Partial<Owner> = {}): Promise<Vote | NoAnswer> {
    const result = await askOwner(port, wanted, this.timeout);
    const reply = voteIn(result, port);
    return isVote(reply) && !result.isOwn ? ofAnother(reply) : reply;
  }

  /** Stands in for `srvr` at a port that the caller names. Asks without a login, and uses `tls` only if HTTP fails. */
  statusAt(port: AdminPort): Promise<ServerFacts> {
    return askAdmin(port, port.port, this.timeout, port, (one) => this.fetch(one, { usesSocket: false }));
  }

  /** Runs a step that needs one member, any one. If it fails, the ports that earlier steps found silent are asked too. */
  async withAnyMember<T>(step: () => Promise<T>): Promise<T> {
    if (this.#silence.hosts.length === 0) return step();
    return step().catch((error: unknown) => {
      if (!(error instanceof AdminError)) throw error;
      this.retry();
      return step();
    });
  }

  /** Forgets which ports were silent. Returns true if a request has had no response since, so that `find` may help. */
  retry(): boolean {
    const hasFailed = this.#hasFailed;
    this.#hasFailed = false;
    this.#silence = new Silence();
    this.#outdated = new Set([...this.#reports].flatMap(([at, report]) => ('host' in report ? [] : [at])));
    return hasFailed;
  }

  /** The failures that no earlier step of the command has passed here, so that each is printed once. */
  unmentioned(failures: readonly Failure[]): Failure[] {
    const fresh = failures.filter(({ at, reason }) => !this.#mentioned.has(`${at} ${reason}`));
    for (const { at, reason } of fresh) this.#mentioned.add(`${at} ${reason}`);
    return fresh;
  }

  /** Resolves when it is known whether `port` is silent. A request there then causes no further wait. */
  async knock(port: Admin, signal: AbortSignal): Promise<void> {
    if (port.failure === undefined && this.#silence.at(port) === undefined)
      this.#silence.note(port, await knock(port, this.timeout, signal));
  }

  /** Sends a command. Never rejects. */
  async ask<Name extends AdminCommandName = 'ruok'>(
    port: Admin,
    command: Name | `${Name}?${string}` | { readonly path: string },
    {
      login = 'identity',
      ...init
    }: { readonly login?: Login } & Omit<RequestInit, 'headers'> & { readonly headers?: Record<string, string> } = {},
  ): Promise<AdminResult<Name> & Result> {
    const { headers, isWithheld } = headersFor(login, this.target, port);
    const path = typeof command === 'string' ? command : command.path;
    // `corral console` passes on what the API answers, which must be no more than its login may see.
    const fetch = this.fetch(port, { usesSocket: login !== anonymous && login !== 'api' });
    const send = (authorization: string): Promise<AdminResult> =>
      askByWord(port, path, this.timeout, { ...init, headers: { ...init.headers, authorization } }, fetch);
    let result = await send(headers[0]);
    for (const header of headers.slice(1)) if (isDenied(result)) result = await send(header);
    return this.explained(isWithheld ? { withheld: withoutTls, ...port } : port, result);
  }

  /** Sends a GET to `path` below the base of the HTTP API. Never rejects. */
  askApi(port: Admin, path: string): Promise<Result> {
    const commandUrl = `${port.commandUrl?.replace(/\/commands$/, '') ?? ''}${apiBase}`;
    return this.ask({ ...port, commandUrl }, { path }, { login: 'api' });
  }

  /**
   * The header for the history, backups and snapshots. The SASL login is used only if it is needed and
   * accepted, because Apache and earlier releases reject that scheme.
   */
  async dataLogin(ports: readonly Admin[]): Promise<string> {
    const [identity, sasl] = [checkHeader(identityOf(this.target)), saslLoginOf(this.target)];
    if (sasl === undefined || !ports.every(isPrivate)) return identity;
    const askAll = (header: string): Promise<AdminResult[]> =>
      Promise.all(ports.map((port) => this.ask(port, { path: 'stored_snapshots' }, { login: { header } })));
    if (!(await askAll(identity)).some(isDenied)) return identity;
    return (await askAll(sasl)).some(({ answer }) => answer?.error === null) ? checkHeader(sasl) : identity;
  }

  /** It fails at once at a silent port. */
  fetch(port: Admin, options?: { readonly usesSocket: boolean }): Fetch {
    return async (url, init) => {
      const silence = this.#silence;
      try {
        const earlier = port.failure === undefined ? silence.at(port) : new Error(port.failure);
        if (earlier !== undefined) throw earlier;
        return await this.courier.send(port, url, init, options);
      } catch (error) {
        this.#hasFailed = true;
        silence.note(port, error as Error);
        throw error;
      }
    };
  }

  /** Adds to a result what its server cannot know: that it was silent, or that a password was withheld. */
  explained(port: Admin, result: AdminResult): Result {
    if (result.answer === null)
      return { ...result, isSilent: this.#silence.at(port) !== undefined || port.doubt?.clientPort === 'silent' };
    const advice = this.courier.withheldAt(port);
    return advice !== undefined && isDenied(result) ? { ...result, answer: { ...result.answer, advice } } : result;
  }

  /** An embedded server has no start id. Only a further client port may then tell it from one of another ensemble. */
  async #sameVoterAt(port: Admin, vote: Vote): Promise<Vote | NoAnswer> {
    const reply = await this.voteAt(port, vote);
    return isVote(reply) && reply.clientPorts.join() !== vote.clientPorts.join() ? ofAnother(reply) : reply;
  }

  /** The client port is tried first, since an AdminServer usually listens on loopback only. */
  async #voteOf(endpoint: Port): Promise<Vote | NoAnswer> {
    const first = await voteAtClientPort(endpoint, this.timeout);
    if (isVote(first) || first.isForbidden !== true) return first;
    const report = await this.#report(endpoint);
    const port = ('host' in report ? report : report.reported)?.port ?? defaultPort;
    for (const tls of new Set([undefined, endpoint.tls])) {
      const admin = { host: endpoint.host, port, tls, clientPort: endpoint };
      const reply = await this.voteAt(admin, { clientPorts: [endpoint.port] });
      const needsHttps = isVote(reply) && reply.acceptsClients && tls !== endpoint.tls;
      if (isVote(reply) && !needsHttps) return { ...reply, at: first.at };
    }
    return first;
  }

  async #report(endpoint: Port): Promise<Report> {
    const at = formatHostPort(endpoint);
    const earlier = this.#reports.get(at);
    if (earlier !== undefined && !this.#outdated.delete(at)) return earlier;
    const found = await reportedAdmin(endpoint, this.#queryMs);
    // A server that is down now has still reported its port.
    const report = 'reason' in found && found.clientPort !== undefined ? { ...earlier, ...found } : found;
    this.#reports.set(at, report);
    return report;
  }

  /** Retries without TLS, because a server.N line does not say whether its client port uses it. */
  async #reportOfMember(endpoint: Port): Promise<Report> {
    const report = await this.#report(endpoint);
    if (endpoint.tls === undefined || 'host' in report || report.clientPort !== 'closed') return report;
    this.#outdated.add(formatHostPort(endpoint));
    return this.#report({ ...endpoint, tls: undefined });
  }

  /** The client addresses of the members that --server does not name. */
  async #otherMembers(): Promise<Port[]> {
    const named = serversOf(this.target).endpoints;
    const members = await configuredMembers(this.target, Math.min(this.timeout, queryTimeoutMs));
    // The configuration may have another name or port for a named server, whose silence is reported already.
    const silent = this.#silence.hosts.filter((host) => named.some((one) => one.host === host));
    return (await withoutMachines(members, silent)).filter(
      ({ host, port }) => !named.some((one) => one.host === host && [0, one.port].includes(port)),
    );
  }

  async #choose(endpoint: Port, report: Report, confirmed: readonly Port[], deadline: number): Promise<Admin> {
    // Port 8080 of --server has always been sent the identity, and any other port only if that exposes nothing new.
    if ('host' in report) {
      const isExposed = report.port !== defaultPort && !isSafeFor(this.target, report);
      return { ...report, clientPort: endpoint, ...(isExposed && { withheld: withoutTls }) };
    }
    const { reported, isAbsent, guess } = report;
    const first = guessedAdmin(endpoint, report, confirmed);
    const leftMs = Math.ceil(Math.max(deadline - performance.now(), this.timeout * adminShare));
    const failure = this.#silence.at(first) ?? (await knock(first, leftMs));
    this.#silence.note(first, failure);
    const isElsewhere = reported === undefined ? isAbsent === true : reported.port !== first.port;
    if (isElsewhere && reported !== undefined && failure !== undefined && report.failure !== undefined)
      // A handshake costs no timeout, and its own error selects the advice.
      return {
        ...reported,
        clientPort: endpoint,
        doubt: report,
        ...(report.listener !== 'distrusted' && { failure: report.failure }),
      };
    const reportedTls = isElsewhere ? undefined : reported?.tls;
    const secure = { ...first, tls: endpoint.tls ?? reportedTls };
    const mayUpgrade = guess === 'https' && first.tls === undefined && secure.tls !== undefined && !isSilence(failure);
    const port = mayUpgrade && (await offersHttps(secure, this.#queryMs, reportedTls !== undefined)) ? secure : first;
    return { ...port, clientPort: endpoint, doubt: report };
  }
}
