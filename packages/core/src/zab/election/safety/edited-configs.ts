// While members are added or removed by editing zoo.cfg and restarting them in turn, voters run with different server
// lines of the same version. This tracks the lines that each voter announces.

import { EnsembleConfigError, parseEnsembleConfig } from '@corral/protocol';
import type { Notification } from '@corral/protocol';
import { QuorumVerifier } from '../../quorum.ts';
import type { ElectionOptions } from '../options.ts';

/** With fewer voters, one or two misconfigured servers could hold up or take over the others. */
const votersMin = 3;
/** Limit on announced hosts, each of which may cost DNS lookups. */
const hostsMax = 64;

type EditedConfigsOptions = Pick<ElectionOptions, 'sid' | 'quorums' | 'isConnected'>;

interface Announcement {
  readonly notification: Notification;
  /** The sender's configuration, if it only adds voters to the local one, or only removes some. */
  readonly edited: QuorumVerifier | undefined;
}

export class EditedConfigs {
  readonly #o: EditedConfigsOptions;
  readonly #latest = new Map<number, Announcement>();

  constructor(options: EditedConfigsOptions) {
    this.#o = options;
  }

  /** `from` must be a voter. */
  received(from: number, notification: Notification): void {
    const before = this.#latest.get(from);
    const isSame = before !== undefined && before.notification.config === notification.config;
    this.#latest.set(from, { notification, edited: isSame ? before.edited : this.#parse(notification.config) });
  }

  /** Call once this server has a leader: what the disconnected voters last said is outdated. */
  established(): void {
    for (const sid of this.#latest.keys()) if (!this.#o.isConnected(sid)) this.#latest.delete(sid);
  }

  #parse(text: string | undefined): QuorumVerifier | undefined {
    const own = this.#o.quorums().committed;
    if (text === undefined || text === own.text) return undefined;
    try {
      const other = new QuorumVerifier(parseEnsembleConfig(text));
      return includes(own, other) || includes(other, own) ? other : undefined;
    } catch (error) {
      if (error instanceof EnsembleConfigError) return undefined;
      throw error;
    }
  }

  #configOf(sid: number): QuorumVerifier | undefined {
    const edited = this.#latest.get(sid)?.edited;
    return edited?.version === this.#o.quorums().committed.version ? edited : undefined;
  }

  /** The configuration of `sid` if its voters differ from the local ones. */
  #quorumOf(sid: number): QuorumVerifier | undefined {
    const config = this.#configOf(sid);
    const count = config?.voters.length ?? 0;
    return count >= votersMin && count !== this.#o.quorums().committed.voters.length ? config : undefined;
  }

  /** The hosts in the edited configurations. New members connect from them before this server lists them. */
  get hosts(): string[] {
    const members = [...this.#latest.keys()]
      .filter(this.#o.isConnected)
      .flatMap((sid) => [...(this.#configOf(sid)?.config.members.values() ?? [])]);
    return [...new Set(members.flatMap(({ addresses }) => addresses.map(({ host }) => host)))].slice(0, hostsMax);
  }

  /** True if `leader` has other voters than this server, and these supporters are a quorum of them. */
  hasOwnQuorum(leader: number, supporters: (sid: number) => boolean): boolean {
    return this.#quorumOf(leader)?.isQuorum(supporters) === true;
  }

  /**
   * A voter whose leader may have a quorum without the LOOKING servers, because it counts other voters. If they elected
   * a second leader, both would commit. A follower of a removed server counts even after it disconnects, because it may
   * be the only remaining voter with that leader's transactions.
   */
  get rival(): number | undefined {
    const { sid: self, quorums, isConnected } = this.#o;
    const mayFollow = (sid: number): boolean => sid !== self && this.#latest.get(sid)?.notification.state !== 'looking';
    for (const [sid, { notification }] of this.#latest) {
      const { leader = self } = notification;
      if (!isConnected(sid) && quorums().isVoter(leader)) continue;
      if (mayFollow(sid) && mayFollow(leader) && this.#quorumOf(sid)?.isQuorum(mayFollow) === true) return sid;
    }
    return undefined;
  }
}

const includes = (larger: QuorumVerifier, smaller: QuorumVerifier): boolean =>
  smaller.voters.every((sid) => larger.isVoter(sid));
