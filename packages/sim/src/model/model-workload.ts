// The visitors of a random run: some come at the beginning, all of them ask, move to other servers and leave at moments of
// their own, and in the end all that they heard is held against the model.

import type { Cluster } from '../cluster/cluster.ts';
import { hasQuota, hasSmallLimits, upgradesSessions } from '../knobs/features.ts';
import type { Random } from '../base/random.ts';
import { audit } from './audit.ts';
import { drawPoll, drawQuestions, drawWrite } from './draw.ts';
import { frameBytes, setQuota, writeOfSize } from './limits.ts';
import { inWords } from './requests.ts';
import type { TreeModel } from './tree-model.ts';
import { Visitor } from './model-client.ts';
import type { Answer } from './model-client.ts';
import { wardenId } from '../machine/credentials.ts';
import { drawRuling } from './access.ts';

const firstId = 60;
/** While nobody can close a session, no more than this many come. */
const presentMax = 8;
/** An upgrade is held back for this many network delays: enough for its client to reconnect. */
const upgradeDelays = 6;
/** Even a healed ensemble may drop a request, for example when its leader makes room for a new epoch. */
const attemptsMax = 20;
const pollsMax = 30;

export class Visits {
  readonly visitors: Visitor[] = [];
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #sessionMs: number;
  readonly #warden: Visitor | undefined;

  constructor(cluster: Cluster, random: Random, sessionMs: number, count: number) {
    this.#cluster = cluster;
    this.#random = random;
    this.#sessionMs = sessionMs;
    for (let i = 0; i < count; i++) this.#come();
    if (count === 0 || cluster.knobs.accessRules === 0) return;
    this.#warden = new Visitor(cluster, wardenId, [...cluster.nodes.keys()], sessionMs);
    this.#changeRules(random.stream('rules'));
    this.#warden.start();
  }

  #changeRules(random: Random): void {
    const users = this.#present.map(({ user }) => user);
    if (this.#warden?.isBusy === false) this.#warden.ask(...drawRuling(random, users));
  }

  #come(): Visitor {
    const servers = [...this.#cluster.nodes.keys()];
    const visitor = new Visitor(this.#cluster, firstId + this.visitors.length, servers, this.#sessionMs);
    this.visitors.push(visitor);
    visitor.ask({ kind: 'create', path: '/v', value: 'visitors', mode: 'persistent' });
    if (hasQuota(this.#cluster.knobs)) visitor.ask(setQuota(this.#cluster.knobs));
    visitor.start();
    return visitor;
  }

  get #present(): Visitor[] {
    return this.visitors.filter(({ isStopped }) => !isStopped);
  }

  #pick(random: Random): Visitor | undefined {
    const free = this.#present.filter(({ isBusy }) => !isBusy);
    return free.length === 0 ? undefined : random.pick(free);
  }

  /** Somebody asks, a few things at once. */
  visit(random: Random): string | undefined {
    const visitor = this.#pick(random);
    const questions = drawQuestions(random, this.#cluster.knobs);
    const isRuling = this.#warden !== undefined && visitor !== undefined && random.chance(30);
    if (isRuling) this.#changeRules(random);
    visitor?.ask(...questions);
    if (visitor !== undefined && this.#cluster.knobs.threads > 0) this.#poll(random);
    return (
      visitor && `${isRuling ? 'the access rules change; ' : ''}${visitor.user}: ${questions.map(inWords).join(', ')}`
    );
  }

  /** Somebody reads one node for a while, which a client thread then answers from its cache. */
  #poll(random: Random): void {
    const { queue, knobs } = this.#cluster;
    const visitor = this.#pick(random);
    const question = drawPoll(random);
    const everyMs = random.between(1, 4 * knobs.delayMaxMs);
    for (let i = 1; i <= pollsMax; i++)
      queue.after(i * everyMs, () => visitor?.isIdle && !visitor.isStopped && visitor.ask(question));
  }

  /** Somebody writes, leaves the server before the answer, and writes at the next one. The first write may be late. */
  roam(random: Random): string | undefined {
    const visitor = this.#pick(random);
    if (visitor === undefined) return undefined;
    const { network, queue, leaders } = this.#cluster;
    if (random.chance(50) && leaders.length > 0) {
      network.hold(visitor.server, leaders[0].sid, 'request');
      queue.after(random.between(100, 600), () => network.release());
    }
    const [first, next] = [drawWrite(random, false), drawWrite(random, false)];
    visitor.ask(first);
    queue.after(random.below(30), () => {
      visitor.reconnect();
      visitor.ask(next);
    });
    return `${visitor.user} writes, and goes on at another server`;
  }

  /** Somebody is at the leader when that is cut off from all others, and writes there in vain. */
  strand(random: Random): string | undefined {
    const { leaders, network, queue, nodes } = this.#cluster;
    const visitor = this.#pick(random);
    if (visitor === undefined || leaders.length === 0) return undefined;
    const { sid, name } = leaders[0];
    const writes = Array.from({ length: random.between(1, 20) }, () => drawWrite(random, false));
    // Either nothing gets out any more, or it does one by one, and while some of it is decided more is written.
    const isSlow = random.chance(60);
    const cutAfterMs = isSlow ? random.below(20 * this.#cluster.knobs.delayMaxMs) : 0;
    const healedAfterMs = random.between(200, 3000);
    if (!visitor.isConnected || visitor.server !== sid) {
      visitor.servers = [sid];
      visitor.reconnect();
    }
    const cutOff = (patience: number): void => {
      if (patience > 0 && !visitor.isConnected) return void queue.after(30, () => cutOff(patience - 1));
      if (isSlow) for (const other of nodes.keys()) network.narrow(sid, other, 200);
      queue.after(cutAfterMs, () => network.isolate(sid, 'atOnce'));
      queue.after(cutAfterMs + healedAfterMs, () => network.heal());
      visitor.servers = [...nodes.keys()];
      for (const write of writes) queue.after(random.below(30), () => visitor.ask(write));
    };
    cutOff(10);
    return `${name} is cut off from all others while ${visitor.user} writes there ${writes.length} times`;
  }

  /** Somebody asks for an ephemeral, which makes a local session global, and reconnects to the same server meanwhile. */
  upgrade(random: Random, visitor = this.#pick(random)): string | undefined {
    const { network, queue, leaders, knobs, nodes, auditor } = this.#cluster;
    if (!upgradesSessions(knobs) || visitor?.isConnected !== true || leaders.length === 0) return undefined;
    const { server, session } = visitor;
    const isGlobal = (): boolean => nodes.get(server)?.process?.machine?.sessions.includes(session) === true;
    network.hold(server, leaders[0].sid, 'request');
    visitor.ask({ kind: 'create', path: '/v/', value: 'up', mode: 'ephemeral', isSequential: true });
    queue.after(random.between(1, 2 * knobs.delayMaxMs), () => {
      visitor.moveTo(server);
      visitor.servers = [...nodes.keys()];
    });
    queue.after(upgradeDelays * knobs.delayMaxMs, () => {
      network.release();
      if (!visitor.isConnected || visitor.session !== session || isGlobal()) return;
      queue.after(knobs.tickMs, () =>
        auditor.ghost.mark('a client reconnects while its session becomes global', isGlobal()),
      );
    });
    return `${visitor.user} asks for an ephemeral and reconnects to the same server`;
  }

  /** Somebody closes the session behind a last node, and somebody else comes. */
  depart(random: Random): string | undefined {
    const visitor = this.#pick(random);
    visitor?.ask(
      { kind: 'create', path: '/v/', value: 'last', mode: 'ephemeral', isSequential: true },
      { kind: 'close' },
    );
    if (this.#present.length < presentMax) this.#come();
    return visitor && `${visitor.user} closes its session`;
  }

  get areIdle(): boolean {
    return this.visitors.every(({ isIdle }) => isIdle) && this.#warden?.isIdle !== false;
  }

  /** Everybody asks once more, so that nothing that was to be heard can still be on its way. */
  finish(patienceMs: number): void {
    if (this.visitors.length === 0) return;
    const { auditor, knobs } = this.#cluster;
    this.#cluster.scheduler.endStalls?.();
    if (hasSmallLimits(knobs)) this.#sendLargest(patienceMs);
    for (const visitor of this.visitors)
      if (!visitor.isStopped) visitor.ask({ kind: 'sync' }, { kind: 'get', path: '/v', watch: false });
    this.#cluster.runUntil(() => this.areIdle, patienceMs);
    if (this.#random.chance(knobs.localSessions > 0 ? 50 : 30)) this.#rest(patienceMs);
    if (auditor.ghost.violation !== undefined) return;
    const model = audit(auditor.ghost, this.visitors, this.#sessionMs, knobs);
    if (knobs.ttlMsMax > 0) this.#awaitReaper(model, patienceMs);
  }

  /** Amid faults a lost request proves nothing. Now one of the largest size has to be answered. */
  #sendLargest(patienceMs: number): void {
    const { auditor, knobs } = this.#cluster;
    const visitor = this.#present.at(0) ?? this.#come();
    const largest = writeOfSize(knobs.frameBytesMax, frameBytes);
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      visitor.ask(largest);
      this.#cluster.runUntil(() => visitor.isIdle, patienceMs);
      if (visitor.connections.flat().some((item) => item.kind === 'answer' && item.asked.question === largest)) return;
    }
    auditor.ghost.fail(49, 'size limits', `a request of ${knobs.frameBytesMax} bytes is never answered`);
  }

  /** A leader does not stay idle while a node is due by its own clock. */
  #awaitReaper(model: TreeModel, patienceMs: number): void {
    const { leaders, queue, auditor } = this.#cluster;
    if (leaders.length !== 1) return;
    const due = model.dueAt(leaders[0].clock.moment(queue.now).wall);
    const progress = (): number => auditor.ghost.decided.length + auditor.ghost.established.size;
    const before = progress();
    if (due.length > 0 && !this.#cluster.runUntil(() => progress() > before, patienceMs))
      auditor.ghost.fail(38, 'reaping', `${due[0]} is due and is never reaped`);
  }

  /** Clients that only send pings keep their sessions, at whichever server they are, even right after an upgrade. */
  #rest(patienceMs: number): void {
    const cluster = this.#cluster;
    const { knobs, queue, auditor } = cluster;
    if (upgradesSessions(knobs)) {
      const visitor = this.#come();
      cluster.runUntil(() => visitor.isIdle, patienceMs);
      this.upgrade(this.#random, visitor);
      cluster.run(upgradeDelays * knobs.delayMaxMs);
    }
    const [since, leaders] = [queue.now, auditor.ghost.established.size];
    // A prompt answer to a write shows that a session is alive now. After a slow one its client has been silent for too long.
    const isProof = (write?: Answer): boolean =>
      write !== undefined && write.asked.at >= since && write.at - write.asked.at <= this.#sessionMs / 6;
    const resting = this.#present.filter(({ isConnected }) => isConnected);
    for (const visitor of resting) visitor.ask({ kind: 'set', path: '/v', value: 'rest', version: -1 });
    // Local sessions end with the role of their server, and global ones may while their clients look for another.
    const hasStopped = ({ server }: Visitor): boolean => cluster.node(server).process?.machine?.isServing !== true;
    if (cluster.runUntil(() => resting.some(hasStopped), 1.5 * this.#sessionMs)) return;
    const isLost = resting.some(({ lostSessions }) => lostSessions.some(({ written }) => isProof(written)));
    if (isLost && auditor.ghost.established.size === leaders)
      auditor.ghost.fail(
        31,
        'session timeout',
        'a session is over although its client sends pings to a server that works',
      );
  }

  /** They are gone without a word. */
  stop(): void {
    for (const visitor of this.visitors) visitor.stop();
    this.#warden?.stop();
  }
}
