// Asks the members' admin ports with the identity of the context. It asks only the servers that the context names, and only
// at the ports that they report. Of the browser's request, nothing but the checked values of a question goes there.

import type { Answers, Question, Unheard } from '@corral/admin';
import type { AdminResult, Port } from '@corral/admin-client';
import { ProblemError } from '@corral/api';
import type { MemberStatus } from '@corral/doctor';
import { formatHostPort } from '@corral/protocol';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import type { Admin } from '../../admin-client/admin-ports.ts';
import { bySettings, onCertificates, onLoopback } from '../../admin-client/advice.ts';
import { AdminError } from '../../admin-client/failures.ts';
import type { Failure as AdminFailure } from '../../admin-client/failures.ts';
import type { Unconfirmed } from '../../admin-client/reported-admin.ts';
import { queryTimeoutMs } from '../../connection/servers.ts';
import { openMembers } from '../history/from-server.ts';
import type { History } from '../history/source.ts';
import type { Link } from './link.ts';
import { isApache } from './survey.ts';
import type { Surveyed } from './survey.ts';

interface Reached {
  readonly server: number;
  /** The client address. */
  readonly address: string;
  readonly admin: Port;
}

interface Failure {
  readonly server: number;
  readonly reason: string;
  readonly code: 'Unimplemented' | 'Unavailable' | 'Forbidden';
}

/** By client address. */
type Rejections = Map<string, { readonly failure: Failure; readonly until: number }>;

type OpenedHistory = Pick<History, 'archive' | 'labels'> & { readonly unheard: Unheard[] };

/** The pause after a member has rejected the password. More attempts would block this machine's logins. */
const rejectedMs = 60_000;

const filesAdvice = "To read a member's files instead, start corral console with --data-dir.";

const isFailure = (one: object): one is Failure => 'code' in one;

const unheardOf = (failures: readonly Failure[]): Unheard[] =>
  failures.map(({ server, reason }) => ({ server, url: null, reason })).sort((a, b) => a.server - b.server);

function rejectionOf(rejections: Rejections, address: string): Failure | undefined {
  const rejection = rejections.get(address);
  return rejection !== undefined && performance.now() < rejection.until ? rejection.failure : undefined;
}

/** Advice helps only if the member has named an admin port, and that port could not be reached. */
function withAdvice({ reason, failure, listener, reported, acceptsClients }: Unconfirmed, endpoint: Port): string {
  if (reported === undefined || failure === undefined) return reason;
  if (acceptsClients !== true && endpoint.tls !== undefined) return `${reason}; ${bySettings.members(endpoint.host)}`;
  if (listener === 'distrusted') return `${reason}; ${onCertificates}`;
  return `${reason}; ${acceptsClients === true ? bySettings.open(endpoint.host) : onLoopback}`;
}

function noAnswer(failures: readonly Failure[], ...advice: readonly string[]): ProblemError {
  const has = (code: Failure['code']): boolean => failures.some((one) => one.code === code);
  const code = has('Forbidden') ? 'Forbidden' : has('Unavailable') ? 'Unavailable' : 'Unimplemented';
  const causes = unheardOf(failures).map(({ server, reason }) =>
    server === 0 ? reason : `server ${server}: ${reason}`,
  );
  return new ProblemError(code, ['no member gave this data', ...causes, ...advice].join('\n'));
}

export class Members {
  readonly #link: Link;
  readonly #surveyed: () => Promise<Surveyed>;
  /** By client address. A port is found again after a failure, because a restart may have changed it. */
  readonly #admins = new Map<string, Admin>();
  readonly #rejections: Rejections = new Map();
  /** These pause only the history: there, a wrong password looks like a right one that may ask all other questions. */
  readonly #historyRejections: Rejections = new Map();

  constructor(link: Link, surveyed: () => Promise<Surveyed>) {
    this.#link = link;
    this.#surveyed = surveyed;
  }

  /** Asks all members in parallel. Throws ProblemError if none answers. */
  async ask<T extends { readonly server: number }>(question: Question<T>): Promise<Answers<T>> {
    const { answers, failures } = await this.#askAll(question);
    if (answers.length === 0) throw noAnswer(failures);
    // Without a known configuration, two addresses may have reached the same member.
    return { answers: [...new Map(answers.map((one) => [one.server, one])).values()], unheard: unheardOf(failures) };
  }

  /** Like `ask`, for a caller that has another source. */
  async askEach<T>(question: Question<T>): Promise<Answers<T>> {
    const { answers, failures } = await this.#askAll(question);
    return { answers, unheard: unheardOf(failures) };
  }

  /** The history of all members that give it. Throws ProblemError if none does. */
  async history(memoryMax: number): Promise<OpenedHistory> {
    const found = await this.#withEach((member) => rejectionOf(this.#historyRejections, member.address) ?? member);
    const reached = found.filter((one): one is Reached => !isFailure(one));
    const failures = found.filter(isFailure);
    if (reached.length === 0) throw noAnswer(failures, filesAdvice);
    const failureOf = ({ at, reason, code }: AdminFailure): Failure => {
      const { server, address } = reached.find(({ admin }) => formatHostPort(admin) === at)!;
      this.#admins.delete(address);
      const failure: Failure = {
        server,
        reason: `${at}: ${reason}`,
        code: code === 'NoAuth' ? 'Forbidden' : 'Unavailable',
      };
      if (code === 'NoAuth') this.#historyRejections.set(address, { failure, until: performance.now() + rejectedMs });
      return failure;
    };
    const admins = reached.map(({ admin }) => admin);
    const { failed, ...history } = await openMembers(this.#ports(), admins, memoryMax).catch((error: unknown) => {
      if (!(error instanceof AdminError)) throw new ProblemError('Unavailable', (error as Error).message);
      throw noAnswer([...failures, ...error.failures.map(failureOf)], filesAdvice);
    });
    failures.push(...failed.map(failureOf));
    return { ...history, unheard: unheardOf(failures) };
  }

  /** A new instance each time, so that a member that was silent is asked again. */
  #ports(timeout = this.#link.timeout): AdminPorts {
    return new AdminPorts({ target: this.#link.target!, timeout });
  }

  async #askAll<T>(question: Question<T>): Promise<{ answers: T[]; failures: Failure[] }> {
    const results = await this.#withEach((member) => this.#askOne(member, question));
    return {
      answers: results.flatMap((one) => (isFailure(one) ? [] : [one.answer])),
      failures: results.filter(isFailure),
    };
  }

  /** Runs `work` for each member as soon as its admin port is found, so that a slow one delays no other. */
  async #withEach<T>(work: (member: Reached) => T | Promise<T>): Promise<(T | Failure)[]> {
    const surveyed = await this.#surveyed();
    const { status, config, problem } = surveyed;
    if (this.#link.target === undefined) throw new ProblemError('Unavailable', problem ?? undefined);
    const members = status.members.filter(({ id }) => config === undefined || id !== null);
    return Promise.all(
      members.map(async (member) => {
        const found = await this.#find(member, surveyed);
        return isFailure(found) ? found : work(found);
      }),
    );
  }

  async #find({ id, address, state, reason }: MemberStatus, { answers }: Surveyed): Promise<Reached | Failure> {
    const server = id ?? 0;
    const failure = (code: Failure['code'], why: string): Failure => ({ server, code, reason: `${address}: ${why}` });
    const named = answers.find((one) => one.address === address);
    // A member that is only slow is the one whose load matters most.
    if (named === undefined || (state === 'unreachable' && named.isLate !== true))
      return failure('Unavailable', reason ?? state);
    if (isApache(named)) return failure('Unimplemented', 'it runs Apache ZooKeeper');
    const rejection = rejectionOf(this.#rejections, address);
    if (rejection !== undefined) return rejection;
    const admin = this.#admins.get(address) ?? (await this.#ports().confirmed(named.endpoint));
    if ('reason' in admin) return { server, reason: withAdvice(admin, named.endpoint), code: 'Unavailable' };
    if (admin.withheld !== undefined)
      return failure(
        'Forbidden',
        `its admin port ${formatHostPort(admin)} has no TLS, so the password is not sent there`,
      );
    this.#admins.set(address, admin);
    return { server, address, admin };
  }

  async #askOne<T>({ server, address, admin }: Reached, question: Question<T>): Promise<{ answer: T } | Failure> {
    const result = await this.#ports(queryTimeoutMs).askApi(admin, question.path.slice('/'.length));
    try {
      return { answer: question.parse(dataOf(result)) };
    } catch (error) {
      const { code, status } = error instanceof ProblemError ? error.problem : { code: undefined, status: 0 };
      const reason = `${result.at}: ${(error as Error).message}`;
      const failure: Failure = { server, reason, code: status === 401 || status === 403 ? 'Forbidden' : 'Unavailable' };
      this.#admins.delete(address);
      if (code === 'AuthFailed') this.#rejections.set(address, { failure, until: performance.now() + rejectedMs });
      return failure;
    }
  }
}

/** Throws if the member has not answered, or has answered with a problem. */
function dataOf({ answer, reason }: AdminResult): unknown {
  if (answer === null) throw new Error(reason ?? 'no answer');
  const { code, status, detail } = answer as { code?: unknown; status?: unknown; detail?: unknown };
  if (status === 404 || answer.error !== null)
    throw new Error(answer.error ?? 'it has no such route; is it an older release, or is console.mode off?');
  if (typeof detail !== 'string') return answer;
  if (status !== 401 && status !== 403) throw new Error(detail);
  throw new ProblemError(
    code === 'AuthFailed' ? code : 'Forbidden',
    `the identity of the context is refused: ${detail}`,
  );
}
