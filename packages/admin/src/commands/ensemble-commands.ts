// Admin commands about the ensemble: leader, voters, observers, Zab state and commit traces. A standalone server
// responds as Apache does.

import { readZxid } from '@corral/history';
import type { EnsembleStatus, ServerStatus } from '@corral/member';
import { counterOf, epochOf, formatZxid } from '@corral/protocol';
import type { AdminAnswers, Member, Zxid } from '@corral/protocol';
import type { Answer } from './json.ts';

const bracketed = (host: string): string => (host.includes(':') ? `[${host}]` : host);

export function leader(facts: ServerStatus): Answer<'leader'> {
  const ensemble = facts.ensemble();
  if (ensemble?.leader === undefined) return { error: 'server is not initialized' };
  return {
    is_leader: ensemble.state === 'leading',
    leader_id: ensemble.leader,
    leader_ip: ensemble.config.members.get(ensemble.leader)?.addresses[0].host ?? '',
  };
}

export function observers(facts: ServerStatus): Answer<'observers'> {
  const learners = facts.ensemble()?.learners.filter(({ isObserver }) => isObserver) ?? [];
  return {
    synced_observers: learners.filter(({ isSynced }) => isSynced).length,
    observers: learners.map(({ sid, address, connectedAt, queuedBytes, lastZxid }) => ({
      remote_socket_address: address,
      sid,
      established: connectedAt,
      queued_packets_size: queuedBytes,
      last_zxid: lastZxid,
    })),
  };
}

export function learners(facts: ServerStatus): Answer<'learners'> {
  const rows = facts.ensemble()?.learners ?? [];
  return {
    learners: rows.map((row) => ({
      sid: row.sid,
      type: row.isObserver ? 'observer' : 'follower',
      remote_socket_address: row.address,
      established: row.connectedAt,
      synced: row.isSynced,
      synchronised_by: row.sync,
      last_zxid: formatZxid(row.lastZxid),
      queued_bytes: row.queuedBytes,
    })),
  };
}

function memberFields({ addresses, client, role }: Member): AdminAnswers['voting_view']['current_config'][string] {
  return {
    server_addresses: addresses.map(({ host, quorumPort }) => `${bracketed(host)}:${quorumPort}`),
    election_addresses: addresses.map(({ host, electionPort }) => `${bracketed(host)}:${electionPort}`),
    client_address: client === undefined ? '' : `${bracketed(client.host)}:${client.port}`,
    learner_type: role,
  };
}

export function votingView(facts: ServerStatus): Answer<'voting_view'> {
  const voters = [...(facts.ensemble()?.config.members.values() ?? [])].filter(({ role }) => role === 'participant');
  return { current_config: new Map(voters.map((member) => [String(member.sid), memberFields(member)])) };
}

type AddressSet = AdminAnswers['zabstate']['quorum_address'];

/** Mirrors the JSON of Apache's MultipleAddresses, without testing reachability. */
function addressFields(addresses: readonly { readonly host: string; readonly port: number }[]): AddressSet {
  const all = addresses.map(({ host, port }) => `${bracketed(host)}:${port}`);
  const ports = [...new Set(addresses.map(({ port }) => port))];
  return {
    empty: all.length === 0,
    all_addresses: all,
    wildcard_addresses: ports.map((port) => `0.0.0.0:${port}`),
    all_ports: ports,
    all_host_strings: addresses.map(({ host }) => host),
    all_reachable_addresses_or_all: all,
    reachable_or_one: all[0] ?? null,
    one: all[0] ?? null,
  };
}

export function zabState(facts: ServerStatus): Answer<'zabstate'> {
  const zxid = facts.lastZxid() as Zxid;
  const ensemble = facts.ensemble();
  const own = ensemble?.config.members.get(ensemble.sid);
  const { addresses = [], client } = own ?? {};
  const use = (port: 'quorumPort' | 'electionPort'): AddressSet =>
    ensemble === undefined ? {} : addressFields(addresses.map((each) => ({ host: each.host, port: each[port] })));
  return {
    myid: facts.config.serverId,
    is_leader: facts.mode() === 'leader',
    quorum_address: use('quorumPort'),
    election_address: use('electionPort'),
    client_address: client === undefined ? '' : `${bracketed(client.host)}:${client.port}`,
    voting: ensemble?.isVoter ?? false,
    last_zxid: formatZxid(zxid),
    zab_epoch: epochOf(zxid),
    zab_counter: counterOf(zxid),
    zabstate: ensemble?.phase ?? '',
    ...(ensemble === undefined ? {} : epochFields(ensemble)),
  };
}

/** Epoch fields that Corral adds to Apache ZooKeeper's response. */
const epochFields = ({ acceptedEpoch, currentEpoch, leader: leads }: EnsembleStatus) => ({
  accepted_epoch: acceptedEpoch,
  current_epoch: currentEpoch,
  leader_id: leads ?? -1,
});

/** The proposal, ACK and commit times of `?zxid=0x100000002`, if this server still has them. */
export function decision(facts: ServerStatus, query: Readonly<Record<string, string>>): Answer<'decision'> {
  const text = query['zxid'] ?? '';
  const zxid = readZxid(text);
  if (typeof zxid === 'string') return { error: `zxid: ${zxid}` };
  const ensemble = facts.ensemble();
  if (ensemble === undefined)
    return { error: 'a standalone server commits without a quorum, so it records no ACK times' };
  const found = ensemble.decision(zxid);
  if (found === undefined) return { error: `this server has no record of ${text}; try the leader of that epoch` };
  const { proposed, accepted, decided } = found;
  return {
    zxid: formatZxid(found.zxid),
    asked_server: ensemble.sid,
    prepare: proposed === undefined ? null : { proposed_by: proposed.by, at: proposed.at },
    accept: accepted.map(({ by, at, afterMs }) => ({ accepted_by: by, at, after_ms: afterMs ?? null })),
    decide: decided === undefined ? null : { at: decided.at, after_ms: decided.afterMs ?? null },
  };
}
