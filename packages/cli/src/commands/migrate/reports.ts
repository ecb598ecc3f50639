// The results of `corral migrate plan` and `status`, as values and as text.

import { counted } from '@corral/protocol';
import { shellQuote } from '@corral/text';
import { tableText } from '../../lib/text-table.ts';
import type { Report } from '../../lib/output.ts';
import { lines } from '../../lib/verb.ts';
import { changes, clients, differences, features, metricChanges, nameOf, unknowable, unknowns } from './findings.ts';
import type { ClientHost } from './findings.ts';
import type { Facts, Member } from './ensemble-status.ts';
import { obstacles, remaining } from './steps.ts';
import type { Goal } from './steps.ts';
import { joinableText } from './versions.ts';

const section = (title: string, rows: readonly string[]): string =>
  rows.length === 0 ? '' : lines(['', title, ...rows.map((row) => `  ${row}`)]);

export function statusReport(facts: Facts, goal: Goal) {
  const left = remaining(facts, goal);
  const members = facts.members.map((member) => {
    const { id, address, role, runs, version, lag } = member;
    return { id, address, role, runs, version, lag, step: left.includes(member) ? left.indexOf(member) + 1 : null };
  });
  const blockers = obstacles(facts, goal);
  const next = left.at(0);
  const value = { to: goal.to, members, next: next?.id ?? null, obstacles: blockers, unknown: unknowns(facts.members) };
  const cells = members.map(({ step, ...rest }) =>
    [...Object.values(rest), step ?? 'done'].map((cell) => String(cell ?? '-')),
  );
  const verdict = blockers.length > 0 ? '' : next === undefined ? ' The move is complete.' : ` Next: ${nameOf(next)}.`;
  const text = (): string =>
    tableText([['ID', 'ADDRESS', 'ROLE', 'RUNS', 'VERSION', 'LAG', 'STEP'], ...cells]) +
    lines(['', `${members.length - left.length} of ${members.length} members run ${goal.to}.${verdict}`]) +
    section('Stop no member now:', blockers);
  return { value, rows: members, text } satisfies Report;
}

/** `check` holds the connection options to repeat in the printed commands. */
export function planReport(facts: Facts, goal: Goal, check: readonly string[]): Report {
  const status = statusReport(facts, goal);
  const { members } = facts;
  const command = (...words: string[]): string =>
    ['corral migrate check', ...words, '--wait 5m', ...check.map(shellQuote)].join(' ');
  // Print no steps while a member is unreachable: its address may be a wrong guess.
  const isComplete = members.every(({ state }) => state !== 'unreachable');
  const steps = (isComplete ? remaining(facts, goal) : []).map((member) => ({
    id: member.id,
    address: member.address,
    commands: [`${command(String(member.id))} &&`, ...swaps[goal.to]],
  }));
  const value = {
    ...status.value,
    differences: differences(members).map(({ text }) => text),
    changes: goal.to === 'Corral' ? changes(members) : [],
    metricChanges: goal.to === 'Corral' ? metricChanges(members) : [],
    clients: clients(members),
    features: features(members),
    unknown: [...status.value.unknown, ...unknowable],
    steps,
  };
  const todo = [
    preparations[goal.to],
    ...steps.flatMap(({ id, address, commands }, at) => [
      `${at + 1}. On the machine of server ${id} (${address}):`,
      ...commands.map((line) => `     ${line}`),
    ]),
    `At the end: ${command()}`,
  ];
  const text = (): string =>
    status.text() +
    section('Settings that differ between members:', value.differences) +
    section('Settings that differ in Corral:', value.changes) +
    section('Metrics that differ in Corral:', value.metricChanges) +
    section('Clients:', clientLines(value.clients, value.features, members)) +
    section('Not known:', value.unknown) +
    section('Steps:', steps.length === 0 ? [] : todo) +
    section('No steps yet:', isComplete ? [] : ['Every member has to answer first. Name them all with --server.']);
  return { value, rows: steps, text };
}

const preparations = {
  Corral:
    'First, on every machine: run corral init --from with its zoo.cfg, and install the files that it writes. ' +
    'Continue only if corral doctor --config succeeds there.',
  ZooKeeper: `First, on every machine: make sure that ZooKeeper ${joinableText} is installed, with the present zoo.cfg.`,
};

const swaps = {
  Corral: ['sudo systemctl disable --now zookeeper && sudo systemctl enable --now corral'],
  ZooKeeper: ['sudo systemctl disable --now corral && sudo systemctl enable --now zookeeper'],
};

const hostsShownMax = 20;

function clientLines(hosts: readonly ClientHost[], used: Record<string, number>, members: readonly Member[]): string[] {
  const rows = hosts
    .slice(0, hostsShownMax)
    .map(({ host, sessions, shortestTimeoutMs, lastOps, atLeast }) => [
      host,
      String(sessions),
      `${shortestTimeoutMs / 1000} s`,
      lastOps.join(' '),
      atLeast === null ? 'unknown' : `${atLeast} or newer`,
    ]);
  const table = tableText([['HOST', 'SESSIONS', 'SHORTEST TIMEOUT', 'LAST REQUESTS', 'PROTOCOL'], ...rows]);
  // Subtract one connection per member: `srvr` also counts the connection that sent it.
  const total = members.reduce((sum, member) => sum + Math.max(0, (member.clients ?? 0) - 1), 0);
  const inUse = Object.entries(used).map(([feature, count]) => `${feature}: ${count}`);
  return [
    [`about ${counted(total, 'connection')}`, ...inUse].join('; '),
    ...(rows.length === 0 ? [] : table.trimEnd().split('\n')),
    ...(hosts.length > rows.length ? [`and ${counted(hosts.length - rows.length, 'more host')}, see -o json`] : []),
  ];
}
