// Expectations of a scenario, now or within a time: roles, memory, disks, packets and answers.

import { formatEnsembleConfig, parseEnsembleConfig, systemPaths } from '@corral/protocol';
import { nameOf } from '../base/addresses.ts';
import { hex } from '../ghost/ghost.ts';
import type { SimNode } from '../cluster/node.ts';
import { operationPattern } from './commands-clients.ts';
import { checkPacket, exactly, msOf, packetOf, pathOf, server, servers, sidOf, time } from './command.ts';
import type { Command, Words } from './command.ts';
import { Unmet } from './stage.ts';
import type { Stage } from './stage.ts';

const within = `( within (?<ms>${time}))?`;
const pair = `(?<key>[a-z/][a-zA-Z0-9/]*)=(?<value>[a-zA-Z0-9]+)`;

/** Builds an `expect` command, which checks `condition` at once or, with `within`, waits for it. */
export function wanted(
  usage: string,
  source: string,
  condition: (stage: Stage, words: Words) => boolean,
  check?: Command['check'],
): Command {
  return {
    usage,
    pattern: exactly(`expect ${source}${within}`),
    ...(check && { check }),
    act: (stage, words) => {
      const what = (): string => `expectation not met${valuesFound(stage, words)}`;
      if (words.ms !== undefined) return stage.until(() => condition(stage, words), what, msOf(words.ms));
      stage.checked();
      if (!condition(stage, words)) throw new Unmet(`${what()}: ${stage.describe()}`);
    },
  };
}

/** The values that the servers hold in memory, for an expectation about a key. */
function valuesFound(stage: Stage, { key, absent, names }: Words): string {
  const asked = key ?? absent;
  if (asked === undefined || names === undefined) return '';
  const values = stage
    .nodes(names)
    .map((node) => `${machineOf(node)?.read(pathOf(asked)) ?? 'missing'} in ${node.name}`);
  return ` (${asked} is ${values.join(', ')})`;
}

/** Extracts the voters' names from the text of an ensemble configuration. */
function votersIn(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  const members = [...parseEnsembleConfig(text).members.values()].filter(({ role }) => role === 'participant');
  return members
    .map(({ sid }) => nameOf(sid))
    .sort()
    .join('');
}

const machineOf = (node: SimNode) => node.process?.machine;

function isInState(node: SimNode, state: string): boolean {
  const machine = machineOf(node);
  switch (state) {
    case 'down':
      return machine === undefined;
    case 'halted':
      return machine === undefined && node.ending?.kind === 'halt';
    case 'up':
      return machine !== undefined;
    case 'looking':
      return machine?.role === 'looking';
    case 'leading':
    case 'following':
    case 'observing':
      return machine?.role === state && machine.isServing;
    default:
      return machine?.isServing === true;
  }
}

const state = 'down|halted|up|looking|leading|following|observing|serving';

export const expectCommands: readonly Command[] = [
  wanted(
    `expect AB [not] ${state} [within 5s]`,
    `(?<names>${servers}) (?<not>not )?(?<state>${state})`,
    (stage, { names, not, state: wantedState }) =>
      stage.nodes(names!).every((node) => isInState(node, wantedState!) === (not === undefined)),
  ),
  wanted(
    'expect voters ABD in ABCD: checks the configuration in memory',
    `voters (?<voters>[A-I]+) in (?<names>${servers})`,
    (stage, { voters, names }) =>
      stage.nodes(names!).every((node) => votersIn(machineOf(node)?.read(systemPaths.config)) === voters),
  ),
  wanted(
    'expect voters ABD in force at ABCD [within 1s]: checks the active configuration on disk',
    `voters (?<voters>[A-I]+) in force at (?<names>${servers})`,
    (stage, { voters, names }) =>
      stage.nodes(names!).every(({ sid }) => {
        const { config = stage.cluster.configFor(sid) } = stage.cluster.auditor.ghost.server(sid);
        return votersIn(formatEnsembleConfig(config)) === voters;
      }),
  ),
  wanted('expect no leader [within 5s]', 'no leader', ({ cluster }) => cluster.leaders.length === 0),
  wanted('expect one leader [within 5s]', 'one leader', ({ cluster }) => cluster.leaders.length === 1),
  wanted(
    'expect x=1 in AB | expect no x in AB: checks the tree in memory',
    `((?<no>no (?<absent>[a-z/][a-zA-Z0-9/]*))|${pair}) in (?<names>${servers})`,
    (stage, { no, absent, key, value, names }) =>
      stage.nodes(names!).every((node) => {
        const machine = machineOf(node);
        if (machine === undefined) return false;
        return no === undefined ? machine.read(pathOf(key!)) === value : machine.read(pathOf(absent!)) === undefined;
      }),
  ),
  wanted(
    'expect A logs x=1 | expect A logs no x=1: checks if the write is durable',
    `(?<names>${servers}) logs (?<no>no )?${pair}`,
    (stage, { names, no, key, value }) =>
      stage.nodes(names!).every((node) => stage.isLogged(node, pathOf(key!), value) === (no === undefined)),
  ),
  wanted('expect same ABC: equal trees at the same zxid', `same (?<names>${servers})`, (stage, { names }) => {
    const machines = stage.nodes(names!).map((node) => machineOf(node));
    const [first] = machines;
    return machines.every((m) => m?.applied === first?.applied && m?.digest === first?.digest && m !== undefined);
  }),
  wanted(
    'expect same history AB: equal logs after the newest snapshot of either',
    `same history (?<names>${servers})`,
    sameHistory,
  ),
  wanted(
    'expect [no] A->B TRUNC [2]: at least that many such packets were sent since `mark`',
    `(?<no>no )?(?<from>${server}|[*])->(?<to>${server}|[*]) (?<packet>[A-Z]+)( (?<count>[1-9][0-9]*))?`,
    (stage, { no, from, to, packet, count = '1' }) => {
      const { length } = stage.sent(sidOf(from), sidOf(to), packetOf(packet));
      return no === undefined ? length >= Number(count) : length === 0;
    },
    checkPacket,
  ),
  wanted(
    'expect answered|unanswered|lost|refused OPERATION',
    `(?<how>answered|unanswered|lost|refused) ${operationPattern}`,
    (stage, { how, op }) => {
      const asked = stage.asked.get(op!);
      if (asked === undefined) throw new Unmet(`cannot check the outcome: no client has sent "${op}"`);
      const outcome = asked.done?.outcome;
      return outcome === { answered: 'ok', lost: 'unknown', refused: 'refused', unanswered: undefined }[how!];
    },
  ),
  wanted(
    'expect get x [linearizable] answers 1: checks the result of the last such read',
    '(?<op>get [a-z/][a-zA-Z0-9/]*( linearizable)?) answers (?<value>[a-zA-Z0-9]+)',
    (stage, { op, value }) => stage.asked.get(op!)?.done?.value === value,
  ),
  wanted(
    'expect store accepts|refuses s: checks the last write of s to the external store',
    'store (?<how>accepts|refuses) (?<name>@[A-I]|[a-z][a-z0-9]*)',
    ({ store }, { how, name }) => store.findLast(({ client }) => client === name)?.isAccepted === (how === 'accepts'),
  ),
  wanted(
    'expect AB vote for C | expect A votes for C: in their last notification',
    `(?<names>${servers}) votes? for (?<candidate>${server})`,
    (stage, { names, candidate }) =>
      stage.nodes(names!).every(({ sid }) => stage.cluster.auditor.wire.votes.get(sid)?.leader === sidOf(candidate)),
  ),
  wanted(
    'expect AB promised epoch 2: checks acceptedEpoch on disk',
    `(?<names>${servers}) promised epoch (?<epoch>[0-9]+)`,
    (stage, { names, epoch }) =>
      stage
        .nodes(names!)
        .every(({ sid }) => stage.cluster.auditor.ghost.server(sid).history.acceptedEpoch === Number(epoch)),
  ),
  wanted(
    'expect decided to 1.2: the last committed zxid',
    'decided to (?<zxid>[0-9]+[.][0-9]+)',
    ({ cluster }, { zxid }) => hex(cluster.auditor.ghost.lastCommitted) === zxid,
  ),
  wanted(
    'expect session s connected|expired|closed',
    `session (?<name>[a-z][a-z0-9]*) (?<how>connected|expired|closed)`,
    (stage, { name, how }) => {
      const client = stage.client(name);
      if (how === 'connected') return client.isConnected && !client.isExpired;
      return how === 'expired' ? client.isExpired : client.isStopped;
    },
  ),
  wanted(
    'expect 2 ephemerals in AB',
    `(?<count>[0-9]+) ephemerals? in (?<names>${servers})`,
    (stage, { count, names }) => stage.nodes(names!).every((node) => machineOf(node)?.ephemerals === Number(count)),
  ),
  wanted('expect epoch < 5', `epoch < (?<limit>[0-9]+)`, ({ cluster }, { limit }) =>
    [...cluster.auditor.ghost.servers.values()].every(({ history }) => history.acceptedEpoch < Number(limit)),
  ),
  wanted(
    'expect 2 elections: leaders that were established since boot',
    `(?<count>[0-9]+) elections?`,
    ({ cluster }, { count }) => cluster.auditor.ghost.established.size === Number(count),
  ),
  wanted('expect crash: a crash scheduled with `after` has happened', 'crash', (stage) => stage.crashes > 0),
];

function sameHistory(stage: Stage, { names }: Words): boolean {
  const { ghost } = stage.cluster.auditor;
  const histories = stage.nodes(names!).map(({ sid }) => ghost.server(sid).history);
  const base = Math.max(...histories.map((history) => history.base));
  const texts = histories.map(({ txns }) =>
    txns
      .filter(({ zxid }) => zxid > base)
      .map(({ zxid, hash }) => `${zxid}:${hash}`)
      .join(' '),
  );
  return texts.every((text) => text === texts[0]);
}
