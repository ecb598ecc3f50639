// The health, size and load of a cluster. The servers are asked only while a page shows the results.

import { Timeline, clientsQuestion, diagnosisJson } from '@corral/admin';
import type { Feed } from '@corral/admin';
import type { Ensemble, RouteOutput, Samples } from '@corral/api';
import { Inquiry, roundMs, verdictOf } from '@corral/doctor';
import type { LiveFacts, Report } from '@corral/doctor';
import { formatMember, formatZxid } from '@corral/protocol';
import { connectionsOf } from '../../admin-client/connections.ts';
import { queryTimeoutMs } from '../../connection/servers.ts';
import { Diagnosis } from './diagnosis.ts';
import { Latencies } from './latency.ts';
import type { Latency } from './latency.ts';
import type { Link } from './link.ts';
import { Members } from './members.ts';
import { Survey, isApache } from './survey.ts';
import type { Answer, Fields, Surveyed } from './survey.ts';

interface Sample extends Latency {
  readonly time: number;
  readonly opsPerSecond: number;
  readonly outstanding: number;
  readonly connections: number;
}

/** The result of `cons`. */
interface Listed {
  /** By session id. */
  readonly addresses: ReadonlyMap<string | null, string>;
  /** The ids of the servers that answered. */
  readonly servers: ReadonlySet<number>;
}

/** The least time between two samples of the load. */
const stepMs = 2000;
/** How long all tabs share the result of `cons`, whose response grows with the number of clients. */
const addressesMs = 5000;
const samplesMs = 15 * 60_000;
/** The console is no member. */
const noServer = -1;

const sumOf = (all: readonly Fields[], name: string): number => all.reduce((sum, one) => sum + Number(one[name]), 0);

export class Monitor {
  /** The number of nodes at the last survey. */
  nodes = 0;
  readonly members: Members;
  readonly #link: Link;
  readonly #survey: Survey;
  readonly #timeline = new Timeline(undefined, Date.now());
  readonly #inquiry = new Inquiry(queryTimeoutMs);
  readonly #diagnosis: Diagnosis;
  readonly #latencies = new Latencies();
  #observed: LiveFacts | undefined;
  #current: Promise<Surveyed> | undefined;
  #listed: Promise<Listed> | undefined;
  #isApache = false;
  #previous: { readonly time: number; readonly serving: readonly Answer[] } | undefined;
  #samples: readonly Sample[] = [];

  constructor(link: Link) {
    this.#link = link;
    this.#survey = new Survey(link);
    this.#diagnosis = new Diagnosis(link, this.#inquiry);
    this.members = new Members(link, () => this.#surveyed());
  }

  async health(): Promise<RouteOutput<'GET /health'>> {
    const surveyed = await this.#surveyed();
    const session = { problem: surveyed.problem, expiredAt: this.#link.expiredAt };
    return {
      state: verdictOf(surveyed.status, surveyed.config).state,
      ensemble: ensembleOf(surveyed),
      events: [...this.#timeline.events],
      session,
      isApache: this.#isApache,
    };
  }

  async overview(): Promise<RouteOutput<'GET /overview'>> {
    const surveyed = await this.#surveyed();
    const { serving } = surveyed;
    const facts = await this.#diagnosis.factsOf(surveyed);
    const metrics = serving.map(({ address }) => mntrFields(facts.reports.get(address)));
    if (facts !== this.#observed)
      this.#latencies.observe(new Map(serving.map(({ address }, at) => [address, metrics[at]])), Date.now());
    this.#observed = facts;
    const anyOf = (name: string): number => Number(metrics.find((one) => Object.hasOwn(one, name))?.[name]);
    const figures = {
      // ZooKeeper counts the root twice.
      nodes: Number(serving.at(0)?.fields['Node count']) - 1,
      dataBytes: anyOf('zk_approximate_data_size'),
      sessions: anyOf('zk_global_sessions'),
      watches: metrics.length === 0 ? NaN : sumOf(metrics, 'zk_watch_count'),
      uptimeMs: anyOf('zk_uptime'),
    };
    const unknown = (Object.keys(figures) as (keyof typeof figures)[]).filter((name) => Number.isNaN(figures[name]));
    for (const name of unknown) figures[name] = 0;
    const zxid = formatZxid(this.#link.lastZxid);
    return { ensemble: ensembleOf(surveyed), ...diagnosisJson(facts), zxid, ...figures, apiWatches: 0, unknown };
  }

  /** The clients' labels from the admin ports. For members that give none, `cons` may at least give addresses. */
  async clients(ids: readonly string[]): Promise<RouteOutput<'GET /clients'>> {
    const { answers, unheard } = await this.members.askEach(clientsQuestion(ids));
    const listed = unheard.length === 0 ? undefined : await this.#listedClients();
    const labelOf = (id: string, at: number) => {
      const address = listed?.addresses.get(id);
      const label = answers.map(({ clients }) => clients.at(at)).find(Boolean);
      return label ?? (address === undefined ? null : { name: null, address, identities: [] });
    };
    return { clients: ids.map(labelOf), unheard: unheard.filter(({ server }) => !listed?.servers.has(server)) };
  }

  #listedClients(): Promise<Listed> {
    return (this.#listed ??= this.#readCons().finally(() =>
      setTimeout(() => (this.#listed = undefined), addressesMs).unref(),
    ));
  }

  async #readCons(): Promise<Listed> {
    const { serving, status } = await this.#surveyed();
    const lists = await Promise.all(
      serving.map(async (one) =>
        connectionsOf({ server: one.address, text: await this.#inquiry.word('cons', one.endpoint), json: null }),
      ),
    );
    // An answer lists at least the connection that asked.
    const answering = status.members.filter(({ address }) => lists.some((list) => list.at(0)?.server === address));
    return {
      addresses: new Map(lists.flat().map(({ session, client }) => [session, client])),
      servers: new Set(answering.map(({ id }) => id ?? 0)),
    };
  }

  samples(after = 0): Samples {
    const rows = this.#samples.filter(({ time }) => time > after);
    const column = <K extends keyof Sample>(name: K): Sample[K][] => rows.map((row) => row[name]);
    return {
      stepMs,
      time: column('time'),
      opsPerSecond: column('opsPerSecond'),
      outstanding: column('outstanding'),
      connections: column('connections'),
      p50Ms: rows.map(() => null),
      p99Ms: rows.map(() => null),
      readMs: column('readMs'),
      writeMs: column('writeMs'),
      fsyncBoundsMs: [],
      fsyncs: rows.map(() => []),
    };
  }

  feed(): Feed<'metrics'> {
    let sentUpTo = Date.now();
    const poll = (): Samples | undefined => {
      this.#surveyed().catch(() => undefined);
      const fresh = this.samples(sentUpTo);
      sentUpTo = fresh.time.at(-1) ?? sentUpTo;
      return fresh.time.length === 0 ? undefined : fresh;
    };
    return { poll };
  }

  #surveyed(): Promise<Surveyed> {
    const staleAt = performance.now() + roundMs;
    const forget = (): void => void (this.#current = undefined);
    return (this.#current ??= this.#survey
      .run()
      .then((surveyed) => this.#record(surveyed, Date.now()))
      .finally(() => setTimeout(forget, Math.max(0, staleAt - performance.now())).unref()));
  }

  #record(surveyed: Surveyed, time: number): Surveyed {
    const { status, config, serving } = surveyed;
    if (config !== undefined) {
      const leader = status.members.find(({ id }) => id !== null && id === status.leader);
      const state = {
        sid: noServer,
        config,
        leader: leader?.id ?? undefined,
        currentEpoch: leader?.epoch ?? 0,
        learners: [],
      };
      this.#timeline.sample(state, time);
      this.#timeline.surveyed(status.members, time);
    } else if (status.members.length === 1) this.#timeline.surveyedStandalone(status.members[0], time);
    const [all, previous] = [serving.map(({ fields }) => fields), this.#previous];
    this.nodes = Number(all.at(0)?.['Node count']) || this.nodes;
    if (serving.length > 0) this.#isApache = serving.every(isApache);
    if (previous !== undefined && Math.abs(time - previous.time) < stepMs) return surveyed;
    this.#previous = { time, serving };
    if (previous === undefined) return surveyed;
    let received = 0;
    for (const { address, fields } of serving) {
      const before = previous.serving.find((one) => one.address === address)?.fields['Received'];
      // The counter starts again after an election.
      received += Math.max(0, Number(fields['Received']) - Number(before)) || 0;
    }
    const opsPerSecond = Math.round((received * 10_000) / Math.max(1, time - previous.time)) / 10;
    const sample = {
      time,
      opsPerSecond,
      ...this.#latencies.at(time),
      outstanding: sumOf(all, 'Outstanding') || 0,
      connections: sumOf(all, 'Connections') || 0,
    };
    this.#samples = [...this.#samples.filter((one) => one.time > time - samplesMs), sample];
    return surveyed;
  }
}

function ensembleOf({ status, config }: Surveyed): Ensemble {
  const { members, leader } = status;
  return {
    members: members.map(({ latencyMs: _, absence: _absence, ...member }) => {
      const configured = config?.members.get(member.id ?? noServer);
      return { ...member, line: configured === undefined ? null : formatMember(configured), isSelf: false };
    }),
    leader,
    quorum: verdictOf(status, config).quorum,
    version: config === undefined ? null : formatZxid(config.version),
    reconfigEnabled: false,
  };
}

const mntrFields = (report: Report | undefined): Fields =>
  Object.fromEntries(Object.entries(report?.metrics ?? {}).map(([name, value = NaN]) => [`zk_${name}`, value]));
