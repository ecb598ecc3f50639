// Finds the members of an ensemble without a quorum, and polls their votes.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Port } from '@corral/admin-client';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { linesOf } from '../../admin-client/failures.ts';
import { isVote } from '../../admin-client/votes.ts';
import type { NoAnswer, Vote } from '../../admin-client/votes.ts';
import { queryTimeoutMs, serversOf } from '../../connection/servers.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';

const pollMs = 200;

export class Survey {
  /** The members that responded to the last poll, by ascending id. */
  votes: readonly Vote[] = [];
  /** The addresses that did not, each with the reason. */
  failures: readonly string[] = [];
  readonly #admin: string | undefined;
  /** Supplies the TLS options and the client port for members that the user has not named. */
  readonly #model: Port | undefined;
  readonly #without: readonly number[];
  readonly #ports: AdminPorts;

  constructor(admin: string | undefined, without: readonly number[], globals: GlobalOptions) {
    this.#admin = admin;
    this.#without = without;
    this.#model = admin === undefined ? serversOf(globals.target).endpoints.at(0) : undefined;
    this.#ports = new AdminPorts(globals, queryTimeoutMs);
  }

  of(id: number): Vote | undefined {
    return this.votes.find((vote) => vote.id === id);
  }

  get leader(): number | undefined {
    return this.votes.find(({ leader }) => leader !== undefined)?.leader;
  }

  /** Polls at least once. Returns false if `isDone` does not hold within `ms`. */
  async until(ms: number, isDone: () => boolean): Promise<boolean> {
    for (const deadline = performance.now() + ms; ; await sleep(pollMs)) {
      await this.#poll();
      if (isDone()) return true;
      if (performance.now() >= deadline) return false;
    }
  }

  async #poll(): Promise<void> {
    const named = await this.#ports.votes(this.#admin);
    const replies = [...named, ...(await Promise.all(this.#askOthers(named.filter(isVote))))];
    const votes = new Map<number, Vote>();
    const failures = new Map<string, string>();
    for (const reply of replies) {
      if (!isVote(reply)) failures.set(reply.at, reply.failure);
      else if (reply.configs.length === 0) failures.set(reply.at, 'the server is an older release');
      else if (!votes.has(reply.id) && !this.#without.includes(reply.id)) votes.set(reply.id, reply);
    }
    this.votes = [...votes.values()].sort((a, b) => a.id - b.id);
    this.failures = linesOf(Array.from(failures, ([at, reason]) => ({ at, reason })));
  }

  #askOthers(named: readonly Vote[]): Promise<Vote | NoAnswer>[] {
    const configs = named.flatMap(({ configs }) => configs).sort((a, b) => a.version - b.version);
    const members = new Map(configs.flatMap(({ members }) => [...members]));
    return [...members.values()].flatMap(({ sid, addresses, ...listed }) => {
      const client = (this.#model?.tls && listed.secureClient) ?? listed.client;
      const port = client?.port ?? this.#model?.port;
      if (port === undefined || this.#without.includes(sid) || named.some(({ id }) => id === sid)) return [];
      const host = client === undefined || /^[0.:]+$/.test(client.host) ? addresses[0].host : client.host;
      return [this.#ports.voteOfMember({ host, port, tls: this.#model?.tls })];
    });
  }
}
