// A simulated ensemble with the default election timeouts. Bytes arrive late and in pieces. Disks take no time, so a
// duration measures only round trips and timeouts.

import type { Member, ZabNode } from '@corral/core';
import { Cluster } from '../src/cluster/cluster.ts';
import { plainKnobs } from '../src/knobs/knobs.ts';
import type { Knobs } from '../src/knobs/knobs.ts';
import { memberKindWith } from '../src/machine/member-machine.ts';
import type { End } from '../src/network/pipe.ts';
import { RawClient } from './raw-client.ts';

export interface Options extends Partial<Knobs> {
  readonly seed?: number;
  /** Mean latency of the network. */
  readonly delayMs?: number;
  readonly electionMaxMs?: number;
  readonly note?: (line: string) => void;
}

const outsiderSid = 9;
const ignore = (): undefined => undefined;

export class ElectionCluster extends Cluster {
  constructor(voters: number, { seed = 1, delayMs = 1, electionMaxMs = 60_000, note, ...knobs }: Options = {}) {
    super({
      seed,
      kind: memberKindWith({ electionMinMs: 200, electionMaxMs, electionFinalizeMs: 200 }),
      knobs: { ...plainKnobs, splitDelivery: 20, voters, ...knobs },
      scheduler: (random) => ({
        name: 'network only',
        delay: (_actor, activity) => (activity === 'network' ? (delayMs * random.between(50, 150)) / 100 : 0),
      }),
      ...(note && { note }),
    });
  }

  /** Throws on a violation, which would otherwise only stop the run. */
  override step(): boolean {
    const hasRun = super.step();
    if (this.violation !== undefined) throw new Error(`seed ${this.seed}: ${this.violation.message}`);
    return hasRun;
  }

  start(...sids: number[]): void {
    for (const sid of sids) this.node(sid).start();
  }

  kill(...sids: number[]): void {
    for (const sid of sids) this.node(sid).kill();
  }

  /** Breaks the link between two servers. Both notice at once. */
  cut(a: number, b: number): void {
    this.network.reset(a, b);
    this.network.cut(a, b);
    this.network.cut(b, a);
  }

  /** Reads the protected engine, because `Machine` does not expose the election. */
  zab(sid: number): ZabNode {
    return (this.node(sid).process!.machine as unknown as { engine: Member }).engine.zab;
  }

  get running(): number[] {
    return [...this.nodes.keys()].filter((sid) => this.node(sid).state === 'up');
  }

  /** The states of the running servers, such as `1 following, 3 leading`. */
  get roles(): string {
    return this.running.map((sid) => `${sid} ${this.zab(sid).state}`).join(', ');
  }

  /** The established leader, if all running servers serve under it. */
  get leader(): number | undefined {
    let leader: number | undefined;
    for (const { sid, state } of this.nodes.values()) {
      if (state !== 'up') continue;
      const { isServing, election } = this.zab(sid);
      leader ??= election.leader;
      if (!isServing || election.leader !== leader) return undefined;
    }
    return this.leaders.find(({ sid }) => sid === leader)?.sid;
  }

  /** Runs until the condition holds, and returns the elapsed time. Throws after `limitMs`. */
  until(condition: () => boolean, limitMs = 10_000): number {
    const start = this.queue.now;
    if (this.runUntil(condition, limitMs)) return this.queue.now - start;
    throw new Error(`seed ${this.seed}: the expected state was not reached within ${limitMs} ms: ${this.roles}`);
  }

  settle(limitMs?: number): number {
    return this.until(() => this.leader !== undefined, limitMs);
  }

  /** Proposes a transaction that only the leader and `followers` log, and then kills all servers. */
  crashDuringWrite(...followers: number[]): void {
    const leader = this.leader!;
    const holders = [leader, ...followers];
    const last = (sid: number): number => this.auditor.ghost.server(sid).history.last;
    const before = last(leader);
    for (const sid of this.running) if (!holders.includes(sid)) this.network.cut(leader, sid);
    new RawClient(this, 1).connect(leader);
    this.until(() => holders.every((sid) => last(sid) > before));
    this.kill(...this.running);
    this.network.heal();
  }

  /** Sends bytes to an election port from a host that is no member. */
  sendAsOutsider(to: number, ...chunks: Uint8Array[]): void {
    const opened: End['opened'] = ({ toAcceptor }) => {
      // The checkers accept only well-formed messages of members.
      toAcceptor.tap = undefined;
      for (const chunk of chunks) this.network.send(toAcceptor, chunk);
    };
    const end = { isAlive: true, opened, received: ignore, drained: ignore, closed: ignore };
    this.network.dial(outsiderSid, to, 'election', end, (reason) => {
      throw new Error(`the outsider cannot connect to server ${to}: ${reason}`);
    });
  }
}
