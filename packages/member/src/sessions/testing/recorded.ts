// Test fixture: in-memory servers that record a session history, on a clock that the test controls.

import type { SessionView } from '@corral/api';
import type { Engine, InputBody, Moment, ReplicaOptions } from '@corral/core';
import type { SessionId } from '@corral/protocol';
import { MemoryCluster } from '../../../../core/src/testing/memory-cluster.ts';
import { MemoryReplica } from '../../../../core/src/testing/memory-replica.ts';
import { SessionHistory } from '../history.ts';
import { SessionReports } from '../reports.ts';

function recorder(server: number, engine: () => Engine, moment: () => Moment, step: (input: InputBody) => void) {
  const history = new SessionHistory({ server, engine, moment, endpointOf: () => undefined });
  return { history, reports: new SessionReports(history, step) };
}

export function recordedReplica(options: Partial<ReplicaOptions> = {}) {
  const replica = new MemoryReplica(options);
  const step = (input: InputBody): void => {
    replica.step(input);
    replica.settle();
  };
  const recorded = recorder(
    0,
    () => replica.replica,
    () => replica,
    step,
  );
  Object.assign(replica, { probe: { sessions: recorded.history } });
  return { replica, ...recorded };
}

/** Creates an in-memory ensemble of three servers that record session histories, and elects a leader. */
export function recordedCluster(options: Partial<ReplicaOptions> = {}, withoutLeases = false) {
  const cluster = new MemoryCluster(3);
  const reports = new Map<number, SessionReports>();
  for (const [sid, node] of cluster.nodes) {
    const step = (input: InputBody): void => {
      node.step(input);
      cluster.settle();
    };
    const recorded = recorder(
      sid,
      () => node.member,
      () => node.moment(),
      step,
    );
    node.probe = { sessions: recorded.history };
    node.ensemble = { withoutLeases };
    node.replica = options;
    reports.set(sid, recorded.reports);
  }
  cluster.start();
  const leader = cluster.elect();
  const [one, other] = [...cluster.nodes.values()].filter((node) => node !== leader);
  /** The record of session `id` on each of the members `sids` (by default, all). */
  const views = (id: SessionId, ...sids: number[]): SessionView[] =>
    (sids.length > 0 ? sids : [...reports.keys()]).map((sid) => reports.get(sid)!.view(id));
  return { cluster, leader, one, other, reports, views };
}
