// Wires up a member's leader election, its connections on the election port, and the operator overrides.

import { zxidNone, zxidZero } from '@corral/protocol';
import type { EnsembleConfig, Notification } from '@corral/protocol';
import type { DiskOp, EnsembleHost } from '../../contract/effects.ts';
import type { MemberState } from '../member-state.ts';
import { Election } from './election.ts';
import { Guards } from './guards.ts';
import type { Progress } from './guards.ts';
import { ElectionMesh } from './mesh.ts';
import type { HistoryEnd } from './options.ts';
import type { Vote } from './vote.ts';

export interface ElectorOptions {
  readonly local: MemberState;
  readonly host: EnsembleHost;
  /** Returns a uniform random number in [0, 1). */
  readonly random: () => number;
  /** Allocates an id for an outgoing connection attempt, unique across the election and quorum ports. */
  readonly nextDial: () => number;
  /** Returns the number of the last completed disk operation. */
  readonly durable: () => DiskOp;
  /** Called for each notification. The owner passes it on to `election.receive`. */
  readonly received: (from: number, notification: Notification) => void;
  readonly decided: (vote: Vote) => void;
  readonly progress: () => Progress;
  /** Offers a newer configuration from a notification. Returns whether it was adopted. */
  readonly newerConfig: (config: EnsembleConfig) => boolean;
}

export class Elector {
  readonly election: Election;
  readonly mesh: ElectionMesh;
  readonly guards: Guards;
  readonly #local: MemberState;

  constructor({ local, host, random, nextDial, durable, received, decided, progress, newerConfig }: ElectorOptions) {
    const { sid, peerType, electionMinMs, electionMaxMs, electionFinalizeMs } = local.options;
    const quorums = () => local.quorums;
    const note = local.note.bind(local);
    this.#local = local;
    this.mesh = new ElectionMesh({
      sid,
      quorums,
      note,
      nextDial,
      dial: (dial, addresses) => host.dial(dial, 'election', addresses),
      isLooking: () => this.election.isLooking,
      connected: (other, now) => this.election.connected(other, now),
      durable,
      message: (from, notification) => {
        this.guards.received(from, notification);
        received(from, notification);
      },
      random,
    });
    this.election = new Election({
      sid,
      quorums,
      note,
      peerType,
      ownVote: () => endOf(local),
      minMs: electionMinMs,
      maxMs: electionMaxMs,
      finalizeMs: electionFinalizeMs,
      send: (to, notification) => this.mesh.send(to, notification, local.now),
      isConnected: (other) => this.mesh.isConnected(other),
      decided,
      newEnsemble: () => (local.isUnknown = false),
      proof: (other) => this.mesh.proofOf(other),
      newerConfig,
    });
    this.guards = new Guards({
      local,
      progress,
      newerConfig,
      isLooking: () => this.election.isLooking,
      isConnected: (other) => this.mesh.isConnected(other),
      look: () => this.look(),
    });
  }

  look(): void {
    this.mesh.configured(this.#local.now);
    this.election.look(this.#local.now);
  }

  tick(): void {
    this.election.tick(this.#local.now);
    this.mesh.tick(this.#local.now);
    this.guards.tick();
  }

  /** Time of the next timeout of the election or its connections. */
  get deadline(): number {
    return Math.min(this.election.deadline, this.mesh.deadline);
  }
}

/**
 * Epoch and zxid for this server's vote. The zxid is -1 if the server may have lost data. Returns undefined for a new,
 * empty server.
 */
function endOf({ history, epochs, isUnknown }: MemberState): HistoryEnd | undefined {
  if (!isUnknown) return { zxid: history.last, peerEpoch: epochs.current };
  if (history.last === zxidZero && epochs.current === 0) return undefined;
  return { zxid: zxidNone, peerEpoch: Math.max(1, epochs.current) };
}
