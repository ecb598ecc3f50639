// Asks the given servers for their status. Other members of the configuration are listed, but never contacted.

import { formatHostPort, parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig, Member } from '@corral/protocol';
import { askSrvr, clientEndpoint, clusterStatus, fourLetterWord } from '@corral/server/cluster';
import type { ClusterStatus, Port, Seen, ServerFacts } from '@corral/server/cluster';
import { fieldsOf } from '../../admin-client/four-letter.ts';
import { queryTimeoutMs, serversOf } from '../../connection/servers.ts';
import { serverIdOf } from '../../ensemble/status.ts';
import type { Link } from './link.ts';
import { isProblem } from './requests.ts';

export type Fields = ReturnType<typeof fieldsOf>;

export interface Answer {
  readonly endpoint: Port;
  readonly address: string;
  readonly facts: ServerFacts;
  /** The lines of `srvr`. */
  readonly fields: Fields;
}

export interface Surveyed {
  readonly status: ClusterStatus;
  readonly config: EnsembleConfig | undefined;
  readonly serving: readonly Answer[];
  /** Why there is no session. */
  readonly problem: string | null;
}

const notGiven: ServerFacts = { kind: 'not asked', reason: 'no address of --server is known to be this member' };
/** A server logs each word that it refuses. */
const refusalMs = 600_000;

export class Survey {
  readonly #link: Link;
  /** The last known configuration, and the server ids by address. Both outlast an outage. */
  #config: EnsembleConfig | undefined;
  readonly #ids = new Map<string, number | undefined>();
  #configText = '';
  readonly #refusedAt = new Map<string, number>();

  constructor(link: Link) {
    this.#link = link;
  }

  async run(): Promise<Surveyed> {
    const problem = await this.#readConfig();
    const [{ target }, config] = [this.#link, this.#config];
    const answers = await Promise.all((target === undefined ? [] : serversOf(target).endpoints).map(ask));
    const serving = answers.filter(({ facts }) => facts.kind === 'serving');
    const members = [...(config?.members.values() ?? [])].sort((a, b) => a.sid - b.sid);
    if (config !== undefined) await Promise.all(answers.map((answer) => this.#identify(answer, members)));
    const isStandalone = answers.length === 1 && serving.every(({ fields }) => fields['Mode'] === 'standalone');
    const status = clusterStatus(this.#seen(answers, members), config ?? (isStandalone ? 'standalone' : null));
    return { status, config, serving, problem };
  }

  /** The response to `mntr`; empty if the server does not allow it. */
  async metrics({ endpoint, address }: Answer): Promise<Fields> {
    if (performance.now() - (this.#refusedAt.get(address) ?? -Infinity) < refusalMs) return {};
    const text = await fourLetterWord('mntr', endpoint, queryTimeoutMs).catch(() => '');
    if (text.includes('not in the whitelist')) this.#refusedAt.set(address, performance.now());
    return fieldsOf(text);
  }

  async #readConfig(): Promise<string | null> {
    try {
      const { config: text } = await (await this.#link.client()).getConfig({ timeout: queryTimeoutMs });
      if (text === this.#configText) return null;
      [this.#config, this.#configText] = [text === '' ? undefined : parseEnsembleConfig(text), text];
      this.#ids.clear();
      return null;
    } catch (error) {
      // A configuration that may not be read only leaves the voters unknown.
      const problem = this.#link.problemOf(error);
      return isProblem(problem, 'Unavailable') ? problem.message : null;
    }
  }

  async #identify({ endpoint, address, facts }: Answer, members: readonly Member[]): Promise<void> {
    if (this.#ids.has(address)) return;
    const onHost = members.filter(({ addresses }) => addresses[0].host === endpoint.host);
    let found = members.filter((member) => addressOf(member, members, endpoint.port) === address);
    if (found.length === 0) found = onHost;
    if (found.length !== 1) {
      const id = facts.kind === 'serving' ? await serverIdOf(this.#link.target!, endpoint, queryTimeoutMs) : null;
      if (id === null) return;
      found = members.filter(({ sid }) => (id.isWhole ? sid : sid % 256) === id.value);
    }
    this.#ids.set(address, found.length === 1 ? found[0].sid : undefined);
  }

  #seen(answers: readonly Answer[], members: readonly Member[]): Seen[] {
    const answerOf = ({ sid }: Member) => answers.find(({ address }) => this.#ids.get(address) === sid);
    const unknown = answers.filter(({ address }) => this.#ids.get(address) === undefined);
    // A server that has been down from the start cannot tell its id, but it may be the only one left.
    const isLast = unknown.length === 1 && members.filter((member) => !answerOf(member)).length === 1;
    const known = members.map((member): Seen => {
      const answer = answerOf(member) ?? (isLast ? unknown.pop() : undefined);
      const address = answer?.address ?? addressOf(member, members, answers[0].endpoint.port);
      return { id: member.sid, type: member.role, address, facts: answer?.facts ?? notGiven };
    });
    return [...known, ...unknown.map(({ address, facts }) => ({ id: null, type: null, address, facts }))];
  }
}

function addressOf(member: Member, members: readonly Member[], defaultPort: number): string {
  const endpoint = clientEndpoint(member, members, [defaultPort]);
  return endpoint === null ? member.addresses[0].host : formatHostPort(endpoint);
}

async function ask(endpoint: Port): Promise<Answer> {
  const { facts, text } = await askSrvr(endpoint, queryTimeoutMs);
  return { endpoint, address: formatHostPort(endpoint), facts, fields: fieldsOf(text) };
}
