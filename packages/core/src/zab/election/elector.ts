// A member as a voter: its election, and the connections through which that speaks and hears.

import { zxidNone, zxidZero } from '@corral/protocol';
import type { EnsembleConfig, Notification } from '@corral/protocol';
import type { DiskOp, EnsembleHost } from '../../contract/effects.ts';
import type { Known } from '../member-state.ts';
import { Election } from './election.ts';
import { Guards } from './guards.ts';
import type { Progress } from './guards.ts';
import { ElectionMesh } from './mesh.ts';
import type { HistoryEnd } from './options.ts';
import type { Vote } from './vote.ts';

export interface ElectorOptions {
  readonly known: Known;
  readonly host: EnsembleHost;
  /** From 0 up to, not including, 1. */
  readonly random: () => number;
  /** A number for a dial; shared with the other port. */
  readonly nextDial: () => number;
  /** Last disk operation reported done. */
  readonly durable: () => DiskOp;
  /** A notification has come; the election is told by `election.receive`. */
  readonly heard: (from: number, notification: Notification) => void;
  readonly decided: (vote: Vote) => void;
  readonly progress: () => Progress;
  /** A newer configuration was heard of; returns whether it is in force now. */
  readonly newerConfig: (config: EnsembleConfig) => boolean;
}

export class Elector {
  readonly election: Election;
  readonly mesh: ElectionMesh;
  readonly guards: Guards;
  readonly #known: Known;

  constructor({ known, host, random, nextDial, durable, heard, decided, progress, newerConfig }: ElectorOptions) {
    const { sid, peerType, electionMinMs, electionMaxMs, electionFinalizeMs } = known.options;
    const quorums = () => known.quorums;
    const note = known.note.bind(known);
    this.#known = known;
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
        this.guards.heard(from, notification);
        heard(from, notification);
      },
      random,
    });
    this.election = new Election({
      sid,
      quorums,
      note,
      peerType,
      ownVote: () => endOf(known),
      minMs: electionMinMs,
      maxMs: electionMaxMs,
      finalizeMs: electionFinalizeMs,
      send: (to, notification) => this.mesh.send(to, notification, known.now),
      isConnected: (other) => this.mesh.isConnected(other),
      decided,
      newEnsemble: () => (known.isUnknown = false),
      proof: (other) => this.mesh.proofOf(other),
      newerConfig,
    });
    this.guards = new Guards({
      known,
      progress,
      newerConfig,
      isLooking: () => this.election.isLooking,
      isConnected: (other) => this.mesh.isConnected(other),
      look: () => this.look(),
    });
  }

  look(): void {
    this.mesh.configured(this.#known.now);
    this.election.look(this.#known.now);
  }

  tick(): void {
    this.election.tick(this.#known.now);
    this.mesh.tick(this.#known.now);
    this.guards.tick();
  }

  /** When the next tick is wanted. */
  get deadline(): number {
    return Math.min(this.election.deadline, this.mesh.deadline);
  }
}

/** A server that may have lost something says so by -1; one that has a part of a history says that it is not new. */
function endOf({ history, epochs, isUnknown }: Known): HistoryEnd | undefined {
  if (!isUnknown) return { zxid: history.last, peerEpoch: epochs.current };
  if (history.last === zxidZero && epochs.current === 0) return undefined;
  return { zxid: zxidNone, peerEpoch: Math.max(1, epochs.current) };
}
