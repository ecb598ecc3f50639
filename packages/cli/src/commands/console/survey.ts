// Asks the given servers for their status. Other members of the configuration are listed, but never contacted.

import { setTimeout as sleep } from 'node:timers/promises';
import { withKnownLag } from '@corral/admin';
import { isCorral } from '@corral/admin-client';
import type { Port, ServerFacts } from '@corral/admin-client';
import { RollCall, clientEndpoint, clusterStatus } from '@corral/doctor';
import type { ClusterStatus, Reply } from '@corral/doctor';
import { formatHostPort, parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import { fieldsOf } from '../../admin-client/four-letter.ts';
import { queryTimeoutMs, serversOf } from '../../connection/servers.ts';
import { askMembers, sidOf } from '../../ensemble/discovery.ts';
import type { Queried, ReportedId } from '../../ensemble/discovery.ts';
import { serverIdOf } from '../../ensemble/status.ts';
import type { Link } from './link.ts';
import { isProblem } from './requests.ts';

export type Fields = ReturnType<typeof fieldsOf>;

export interface Answer extends Queried, Pick<Reply, 'isLate'> {
  readonly address: string;
  /** The lines of `srvr`. */
  readonly fields: Fields;
}

export interface Surveyed {
  readonly status: ClusterStatus;
  readonly config: EnsembleConfig | undefined;
  /** One for each given address, except for further addresses of the same member. */
  readonly answers: readonly Answer[];
  readonly serving: readonly Answer[];
  /** Why there is no session. */
  readonly problem: string | null;
}

const notGiven: ServerFacts = {
  kind: 'not asked',
  reason: 'no address of the context or of --server is known to be this member',
};
/** How long a survey waits for the session once the configuration is known. An outage stalls the session first. */
const sessionWaitMs = 200;

export const isApache = ({ facts, fields }: Answer): boolean =>
  facts.kind === 'serving' && !isCorral(String(fields['Zookeeper version']));

export class Survey {
  readonly #link: Link;
  /** The last known configuration, and the server ids by address. Both outlast an outage. */
  #config: EnsembleConfig | undefined;
  readonly #ids = new Map<string, ReportedId>();
  #configText = '';
  readonly #rollCall = new RollCall();
  #reading: Promise<unknown> | undefined;
  /** The result of the last read of the configuration; undefined until the first has ended. */
  #problem: string | null | undefined;

  constructor(link: Link) {
    this.#link = link;
  }

  async run(): Promise<Surveyed> {
    this.#reading ??= this.#readConfig()
      .then((problem) => (this.#problem = problem))
      .finally(() => (this.#reading = undefined));
    await (this.#problem === undefined ? this.#reading : Promise.race([this.#reading, sleep(sessionWaitMs)]));
    const [{ target }, config, problem = null] = [this.#link, this.#config, this.#problem];
    const all = await Promise.all((target === undefined ? [] : serversOf(target).endpoints).map(this.#ask));
    const ids = await Promise.all(all.map(async (one) => (config === undefined ? null : this.#identify(one))));
    const answers = withoutRepeats(all, ids, config);
    const serving = answers.filter(({ facts }) => facts.kind === 'serving');
    const seen = await askMembers(config, answers, {
      ask: (at) => Promise.resolve(answers.find(({ address }) => address === formatHostPort(at))?.facts ?? notGiven),
      identify: (endpoint) => Promise.resolve(ids[all.findIndex((one) => one.endpoint === endpoint)]),
      resolve: () => Promise.resolve([]),
      isGivenOnly: true,
    });
    const isStandalone = answers.length === 1 && serving.every(({ fields }) => fields['Mode'] === 'standalone');
    const status = withKnownLag(clusterStatus(seen, config ?? (isStandalone ? 'standalone' : null)));
    return { status, config, answers, serving, problem };
  }

  readonly #ask = async (endpoint: Port): Promise<Answer> => {
    const { text, ...reply } = await this.#rollCall.ask(endpoint);
    return { ...reply, endpoint, address: formatHostPort(endpoint), fields: fieldsOf(text) };
  };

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

  /** Prefers the address, because asking a server may cost a session. */
  async #identify(server: Queried): Promise<ReportedId> {
    const [{ host, port }, members] = [server.endpoint, [...this.#config!.members.values()]];
    const address = formatHostPort(server.endpoint);
    const listed = members.filter((member) => {
      const endpoint = clientEndpoint(member, members, [port]);
      return endpoint?.host === host && endpoint.port === port;
    });
    const found = listed.length > 0 ? listed : members.filter(({ addresses }) => addresses[0].host === host);
    if (found.length === 1) return { value: found[0].sid, isWhole: true };
    const id = this.#ids.get(address) ?? (await serverIdOf(this.#link.target!, server, queryTimeoutMs));
    this.#ids.set(address, id);
    return id;
  }
}

/** Keeps the first answer of each member. Addresses that differ in their mode stay, so that the page shows that. */
function withoutRepeats(all: readonly Answer[], ids: readonly ReportedId[], config?: EnsembleConfig): Answer[] {
  const members = [...(config?.members.values() ?? [])];
  const keys = all.map(({ address, fields }, at) => `${sidOf(ids[at], members) ?? address} ${String(fields['Mode'])}`);
  return all.filter((_, at) => keys.indexOf(keys[at]) === at);
}
