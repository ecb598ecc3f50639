// Checks that the members serve, form one ensemble, reach each other and keep up with the leader.

import type { Absence } from '@corral/admin-client';
import { nameOf, problemsOf } from '../members.ts';
import type { MemberStatus } from '../members.ts';
import { survivesWords } from '../quorum.ts';
import { catchUpMs, fromEach, grouped, isApache, notRunOn, note, warning, withoutStatus } from './facts.ts';
import type { Finding, LiveFacts } from './facts.ts';

const lagMax = 1000;

export function members(facts: LiveFacts): Finding[] {
  const { status } = facts;
  const total = status.members.length;
  const sentences = new Map(problemsOf(status).map((sentence) => [sentence.text, sentence]));
  const problems = status.problems.map((text): Finding => {
    const sentence = sentences.get(text);
    const member = status.members.find(({ address }) => address === sentence?.values?.['address']);
    const advice = member && absenceAdvice(member, facts);
    return { level: 'problem', text, ...sentence, ...(advice !== undefined && { advice }) };
  });
  const found = [...problems, ...(facts.obstacles ?? obstacles(facts)), ...strays(facts), ...identities(facts)];
  if (status.members.some(({ state }) => state !== 'serving')) return found;
  const text = `${total}/${total} servers answer${status.leader === null ? '' : `, server ${status.leader} leads`}`;
  return [
    { level: 'ok', text, kind: 'answering', values: { total, leader: status.leader } },
    ...found,
    ...evenVoters(facts),
  ];
}

const causes: Readonly<Record<Absence, string>> = {
  refused:
    'it is stopped, or listens at another address: start it. If it ends again, read its log, and run corral doctor --config FILE there',
  silent: 'its machine is down, its process is paused, or a firewall drops the packets',
  unresolved: 'check the name in the context, in its server.N line and in DNS',
  dropped:
    'only one side uses TLS, it refuses this certificate, or this address has reached its maxClientCnxns: its log says which',
};

function absenceAdvice({ id, state, absence }: MemberStatus, { reports }: LiveFacts): string | undefined {
  const cause = absence && causes[absence];
  const isSynced = [...reports.values()].some(({ selfCheck }) => selfCheck?.learners.some((one) => one.id === id));
  return state === 'unreachable' && isSynced
    ? 'the leader counts it as in sync: unless it has just failed, check its client port, the firewall and its certificate'
    : cause;
}

const obstacles = ({ reports }: LiveFacts): Finding[] =>
  [...reports].flatMap(([address, { id = null, obstacles: all = [] }]) =>
    all.map(({ reason, repair }): Finding => ({
      level: 'problem',
      text: `${nameOf(id, address)}: ${reason}`,
      advice: repair,
    })),
  );

/** Servers that answer, but take no part in the ensemble. */
function strays({ status }: LiveFacts): Finding[] {
  const isEnsemble = status.members.some(({ role }) => role !== null && role !== 'standalone');
  return status.members.flatMap(({ address, role }) => {
    if (role === 'read-only')
      return warning({
        text: `${address} serves only reads, which may be stale: it reaches no leader`,
        advice: 'check that a majority of the voters runs, and that it reaches their quorum and election ports',
        kind: 'readOnly',
        values: { address },
      });
    if (role !== 'standalone' || !isEnsemble) return [];
    return warning({
      text: `${address} runs standalone, with a tree of its own, while the other servers form an ensemble`,
      advice: 'its zoo.cfg lacks the server.N lines, or the context names a wrong server. Keep clients away from it',
      kind: 'standalone',
      values: { address },
    });
  });
}

function identities({ status, reports }: LiveFacts): Finding[] {
  const all = status.members.map((member) => ({ member, report: reports.get(member.address) }));
  const found = all.flatMap(({ member: { id, address }, report }) => {
    const actual = report?.id;
    if (actual === undefined) return [];
    const twin = all.find((other) => other.report?.id === actual && other.report.startId !== report?.startId);
    if (id === null ? twin === undefined : id === actual) return [];
    const listed = id === null ? `, as does ${twin!.member.address}` : `, but the configuration has server ${id} there`;
    return warning({
      text: `${address} has the server id ${actual}${listed}`,
      advice: 'the file myid in each dataDir must have the N of that machine’s server.N line',
      kind: 'wrongId',
      values: { address, id: actual },
    });
  });
  const histories = grouped(
    all.flatMap(({ member, report }) =>
      member.state === 'serving' && report?.historyId !== undefined
        ? [[member.address, report.historyId] as const]
        : [],
    ),
  );
  if (histories.length < 2) return found;
  const groups = histories.map(([id, addresses]) => `${id} on ${addresses.join(', ')}`).join('; ');
  const text = `the servers serve the data of different ensembles: the history id is ${groups}`;
  const advice = 'check the addresses in the context, and the server.N lines of each server';
  return [...found, warning({ text, advice, kind: 'histories', values: { groups } })];
}

function evenVoters({ status: { quorum } }: LiveFacts): Finding[] {
  if (quorum === null || quorum.voters % 2 === 1 || quorum.survives !== quorum.voters / 2 - 1) return [];
  const { voters, survives } = quorum;
  const text = `an ensemble of ${voters} voters ${survivesWords(survives)}, like one of ${voters - 1}`;
  return [note({ text, advice: 'use an odd number of voters', kind: 'evenVoters', values: { voters, survives } })];
}

/** A dial that began before its target was ready can take this long to fail. */
const startMarginMs = 10_000;

/** The members' failed connections to each other. Those to a member that is down or was starting explain nothing. */
export function links(facts: LiveFacts): Finding[] {
  const { status, reports } = facts;
  const { known, unchecked } = fromEach(facts, 'vote', ({ selfCheck }) => selfCheck?.link_failures);
  const idOf = ({ id, address }: MemberStatus): number | undefined => reports.get(address)?.id ?? id ?? undefined;
  const isLeftOut = (member: MemberStatus | undefined): boolean =>
    member?.state === 'not serving' || member?.role === 'read-only';
  const found = known.flatMap(([address, failures]) =>
    failures.flatMap(({ server, peer, port, reason, age_ms: ageMs }) => {
      if (server === null) {
        const text = `${address} reports from its ${port} port: ${reason}`;
        // Anything may call these ports, so a refused caller matters only while a member is left out.
        return status.members.some(isLeftOut)
          ? warning({ text, kind: 'linkRefused', values: { address, port, reason } })
          : [];
      }
      const target = status.members.find((member) => idOf(member) === server);
      const { uptime = 0 } = reports.get(target?.address ?? '')?.metrics ?? {};
      const ends = [target, status.members.find((member) => member.address === address)];
      if (target?.state === 'unreachable' || (!ends.some(isLeftOut) && uptime < ageMs + startMarginMs)) return [];
      return warning({
        text: `${address} cannot connect to the ${port} port of server ${server} at ${peer}: ${reason}`,
        advice: 'check the server.N lines of both, the firewall between them, and their certificates',
        kind: 'linkFails',
        values: { address, port, server, peer, reason },
      });
    }),
  );
  return [...found, ...unchecked];
}

export const isStandalone = ({ status }: LiveFacts): boolean =>
  status.members.every(({ role }) => role === 'standalone');

export function agreement(facts: LiveFacts): Finding[] {
  const all = facts.status.members;
  const behind = all.flatMap((member) => lagOf(member, facts));
  const inStep: Finding = { level: 'ok', text: 'no server lags far behind the highest zxid', kind: 'inStep' };
  // Their lag counts only what the leader has not sent.
  const silent = all.filter(({ role, lag, version }) => role === 'observer' && lag !== null && version === null);
  return [
    ...(behind.length === 0 && all.some(({ lag }) => lag !== null) ? [inStep] : behind),
    ...all.flatMap((member) => mismatches(member, facts)),
    ...withoutStatus(facts, 'lag'),
    ...notRunOn(
      silent.map(({ address }) => address),
      'only Zab tells its state',
    ),
  ];
}

function lagOf({ id, address, lag, role }: MemberStatus, { lagging, reports }: LiveFacts): Finding[] {
  const advice =
    role === 'observer'
      ? 'check its link to the leader, and then its disk; its clients read stale data'
      : 'check its disk and network; its clients read stale data';
  if (lag !== null && lag > lagMax)
    return [
      warning({ text: `${address} is ${lag} transactions behind`, advice, kind: 'behind', values: { address, lag } }),
    ];
  // An observer acknowledges nothing, so without its zxid only the leader's queue shows that it lags.
  const learners = lag === null ? [...reports.values()].flatMap(({ selfCheck }) => selfCheck?.learners ?? []) : [];
  if (lagging?.has(address) !== true && !learners.some((one) => one.id === id && one.queued_ms > catchUpMs)) return [];
  const seconds = catchUpMs / 1000;
  const text = `${address} lags over ${seconds} s behind the leader`;
  return [warning({ text, advice, kind: 'late', values: { address, seconds } })];
}

/** Apache counts mismatches also for known faults of its digest, which leave the tree intact. */
function mismatches(member: MemberStatus, { reports }: LiveFacts): Finding[] {
  const { address } = member;
  if (isApache(member) || !(Number(reports.get(address)?.metrics['digest_mismatches_count']) > 0)) return [];
  const text = `the tree of ${address} has not matched the leader’s digest`;
  const advice = 'its log names the transaction: docs/guide/operate/runbook.md';
  return [warning({ text, advice, kind: 'digest', values: { address } })];
}
