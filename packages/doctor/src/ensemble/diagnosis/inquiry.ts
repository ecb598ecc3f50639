// Asks the members for the facts of the diagnosis, with four-letter words. It changes nothing, and sends no password.

import { setTimeout as sleep } from 'node:timers/promises';
import { errorCodeOf, fourLetterWord, readAnswer, refusalIn } from '@corral/admin-client';
import type { Answer, Port, ServerFacts } from '@corral/admin-client';
import { formatHostPort, systemNames } from '@corral/protocol';
import type { ClusterStatus, MemberStatus } from '../members.ts';
import { catchUpMs, isApache } from './facts.ts';
import type { LiveFacts, Report } from './facts.ts';
import { hostsToResolve } from './member-lists.ts';
import { readMetrics, reportOf } from './report.ts';

/**
 * A server logs each word that it refuses. Apache, which may be a server that does not serve, also each unknown one.
 * The pause is short, because the console advises to allow the word, and must notice that.
 */
const pauseMs = 30_000;
const pollMs = 250;
/** DNS lookup timeout, short so that slow DNS does not delay a report. */
const resolveMsMax = 1000;

/** Resolves a host name; empty on failure. */
export async function addressesOf(host: string): Promise<string[]> {
  const found = new Promise<string[]>((done) =>
    systemNames(process).resolve(
      host,
      ({ addresses }) => done([...addresses]),
      () => done([]),
    ),
  );
  return Promise.race([found, sleep(resolveMsMax, [], { ref: false })]);
}

/** The client ports to ask, by the address of the server. */
type Endpoints = ReadonlyMap<string, Port>;

export class Inquiry {
  readonly #timeoutMs: number;
  readonly #pausedUntil = new Map<string, number>();

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** The response to a four-letter word, which has no data if the server does not allow it. */
  async word(word: string, endpoint: Port): Promise<string> {
    const key = `${word} ${formatHostPort(endpoint)}`;
    if (performance.now() < (this.#pausedUntil.get(key) ?? 0)) return '';
    let isUnknown = false;
    const text = await fourLetterWord(word, endpoint, this.#timeoutMs).catch((error: unknown) => {
      // A timeout or a refused connection has a code, and says nothing about the word.
      isUnknown = word === 'vote' && errorCodeOf(error) === '';
      return '';
    });
    if (refusalIn(text) === 'not whitelisted' || isUnknown) this.#pausedUntil.set(key, performance.now() + pauseMs);
    return text;
  }

  /** `known` has the reports that need no query. */
  async reports(
    status: ClusterStatus,
    endpoints: Endpoints,
    known: ReadonlyMap<string, Report> = new Map(),
  ): Promise<Required<Pick<LiveFacts, 'reports' | 'resolved'>>> {
    const asked = [...endpoints].map(async ([address, endpoint]) => {
      const member = status.members.find((one) => one.address === address);
      return member?.state === 'unreachable' ? [] : [[address, await this.#report(endpoint, member)] as const];
    });
    const reports = new Map([...known, ...(await Promise.all(asked)).flat()]);
    const lookups = [...hostsToResolve(reports)].map(async (host) => [host, await addressesOf(host)] as const);
    return { reports, resolved: new Map(await Promise.all(lookups)) };
  }

  /** One word at a time, because each takes one of this address's maxClientCnxns. */
  async #report(endpoint: Port, member: MemberStatus | undefined): Promise<Report> {
    const metrics = readMetrics(await this.word('mntr', endpoint));
    const mayBeCorral = member === undefined ? 'session_passwords_keyed' in metrics : !isApache(member);
    const from = Date.now();
    const text = mayBeCorral ? await this.word('vote', endpoint) : '';
    const asked = [from, Date.now()] as const;
    const vote: Answer<'vote'> | undefined = await readAnswer(new Response(text)).catch(() => undefined);
    const needsConf = vote?.self_check === undefined && member?.state === 'serving' && member.role !== 'standalone';
    return reportOf({ metrics, vote, asked, conf: needsConf ? await this.word('conf', endpoint) : undefined });
  }
}

/**
 * Finds the members that stay behind the leader's zxid of `status`. A count of transactions cannot tell: a few large
 * ones fill a slow link for long, and under load every member seems a few behind.
 */
export async function laggingMembers(
  { members }: ClusterStatus,
  ask: (member: MemberStatus) => Promise<ServerFacts> | undefined,
): Promise<Set<string>> {
  const leading = members.find(({ role }) => role === 'leader')?.zxid ?? null;
  const deadline = performance.now() + catchUpMs;
  const staysBehind = async (member: MemberStatus): Promise<string[]> => {
    if (leading === null || (member.lag ?? 0) === 0) return [];
    for (;;) {
      const isLast = performance.now() > deadline;
      const facts = await ask(member);
      if (facts?.kind !== 'serving' || facts.zxid >= BigInt(leading)) return [];
      if (isLast) return [member.address];
      await sleep(pollMs);
    }
  };
  return new Set((await Promise.all(members.map(staysBehind))).flat());
}
