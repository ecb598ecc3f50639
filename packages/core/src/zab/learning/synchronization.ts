// Synchronisation on the learner's side: its history becomes that of the leader. The local history is kept (DIFF), cut at
// its end (TRUNC), or replaced by a snapshot (SNAP). The missing transactions then arrive as proposals, and behind the last of
// them NEWLEADER.

import { ProtocolError, epochOf, formatZxid, parseEnsembleConfig, parseRoster, readNewLeader } from '@corral/protocol';
import type { EnsembleConfig, Epoch, QuorumPacket, Zxid } from '@corral/protocol';
import { historySays } from '../history-identity.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Intake } from './intake.ts';
import { enterEpoch, keepDecided } from './learner-safety.ts';

export class Synchronisation {
  readonly #parts: RoleParts;
  readonly #leader: number;
  readonly #intake: Intake;
  readonly #reached: (zxid: Zxid) => void;
  kind: 'none' | 'DIFF' | 'TRUNC' | 'SNAP' = 'none';
  /** Number of the leader's history; 0 while it has told none. */
  #historyId = 0;
  /** The configuration that the leader was elected with. */
  config: EnsembleConfig | undefined;
  /** This server must not follow the leader, however many vote for it. */
  isKeptOut = false;
  /** The leader has sent a roster, so it runs Corral. */
  #hasRoster = false;

  /** `reached`: the history is on disk, decided, and ends at zxid. */
  constructor(parts: RoleParts, leader: number, intake: Intake, reached: (zxid: Zxid) => void) {
    this.#parts = parts;
    this.#leader = leader;
    this.#intake = intake;
    this.#reached = reached;
  }

  #begin(kind: 'DIFF' | 'TRUNC' | 'SNAP'): void {
    if (this.kind !== 'none') throw new ProtocolError(`${kind} after ${this.kind}`);
    this.kind = kind;
    const { known } = this.#parts;
    const facts = { leader: this.#leader, kind, epoch: known.epochs.accepted };
    known.note('info', 'the leader synchronises this server', facts);
  }

  diff(): void {
    this.#begin('DIFF');
    this.#intake.waitFor((done) => this.#parts.disk.secureBase(done));
  }

  trunc(to: Zxid): void {
    this.#begin('TRUNC');
    const { known, disk } = this.#parts;
    keepDecided(this.#parts, this.#leader, to);
    // A second try would restore the whole state from the disk again, which may take longer than the leader waits.
    if (known.replacement.uncut?.at === to) return this.#notCut(to);
    this.#intake.waitFor((done) =>
      disk.truncate(to, () => {
        if (known.history.last !== to) return this.#notCut(to);
        this.#reached(to);
        done();
      }),
    );
  }

  /**
   * The leader assumed that this history can be cut there. It hears the real end next time, or is asked for its state. This
   * server calls again without an election: the leader may need it, and cannot prove a quorum until then.
   */
  #notCut(at: Zxid): void {
    const { history, replacement, epochs } = this.#parts.known;
    if (history.last > at) replacement.uncut = { at, epoch: epochs.accepted };
    const reason = `the history cannot be cut at ${formatZxid(at)}, it ends at ${formatZxid(history.last)} now`;
    this.#parts.term.leave(reason, this.#leader);
  }

  snap(zxid: Zxid): void {
    this.#begin('SNAP');
    const { disk, app, term } = this.#parts;
    keepDecided(this.#parts, this.#leader, zxid);
    const snapshot = app.receiveSnapshot();
    this.#intake.stream(snapshot, () => {
      // This server may be elected with the snapshot even if NEWLEADER, which names the configuration, never comes.
      const { config } = snapshot;
      if (config !== undefined && config.version <= zxid) term.configuration.propose(config);
      this.#intake.waitFor((done) =>
        disk.install(snapshot, zxid, () => {
          this.#reached(zxid);
          done();
        }),
      );
    });
  }

  /** A snapshot is to come that holds only the successor of this configuration. */
  inForceTold({ data }: QuorumPacket): void {
    const text = readNewLeader(data);
    if (text === undefined || this.kind !== 'none') throw new ProtocolError('inForce is empty or out of turn');
    this.#parts.term.configuration.precedes(parseEnsembleConfig(text));
  }

  /** The leader has told the number of its history, or that this server's is another one. */
  historyTold({ zxid: number, data }: QuorumPacket, isServing: boolean): void {
    const { identity } = this.#parts;
    if (number < 0) throw new ProtocolError('the number of a history is negative');
    const says = data?.[0];
    this.isKeptOut = says === historySays.refused || identity.contradicts(number);
    if (this.isKeptOut) identity.keptOut(this.#leader, number, says === historySays.refused);
    else if (isServing && says === historySays.counts) identity.keep(number);
    else this.#historyId = number;
  }

  rosterTold({ data }: QuorumPacket): void {
    const record = data === null ? undefined : parseRoster(data);
    if (record === undefined || this.kind === 'none') throw new ProtocolError('a roster is malformed or out of turn');
    this.#hasRoster = true;
    this.#parts.roster.adopt(record);
  }

  /** The history is complete. Calls `entered` once it is durable, and this server belongs to the epoch. */
  newLeader({ zxid, data }: QuorumPacket, epoch: Epoch, entered: () => void): void {
    if (this.kind === 'none') throw new ProtocolError('newLeader before any history');
    if (epochOf(zxid) !== epoch) throw new ProtocolError('newLeader of another epoch');
    this.isKeptOut = !this.#hasRoster && this.#parts.app.hasAccessRules;
    if (this.isKeptOut) throw new ProtocolError('it is an Apache server and would ignore the access rules');
    if (!this.#hasRoster) this.#parts.roster.forgetMembers();
    const text = readNewLeader(data);
    this.config = text === undefined ? undefined : parseEnsembleConfig(text);
    if (this.config !== undefined) this.#parts.term.configuration.adopt(this.config, epoch);
    const number = this.#historyId;
    this.#intake.waitFor((done) =>
      enterEpoch(this.#parts, epoch, number, () => {
        entered();
        done();
      }),
    );
  }
}
