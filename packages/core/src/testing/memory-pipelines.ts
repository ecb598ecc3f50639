// The pipelines of a leader and its learners, joined by message queues instead of Zab. The test controls each commit,
// and can hold each direction of each connection. With the real Zab of MemoryCluster, a test cannot commit one proposal
// at a time or let a commit overtake a sync.

import { JuteWriter, opcodes } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import type { Host, InputBody, Note } from '../contract/effects.ts';
import { appendRecord } from '../log/log-codec.ts';
import { readTxnPayload } from '../log/txn-codec.ts';
import { moveData } from '../log/txn-views.ts';
import type { ReplicaOptions } from '../contract/options.ts';
import type { LeaderAccess } from '../contract/clients.ts';
import type { Ordering } from '../pipeline/context/ordering.ts';
import { Pipeline } from '../pipeline/pipeline.ts';
import { RestoredState } from '../state/restored-state.ts';
import { plainOptions } from './memory-replica.ts';
import { ClientHost } from './client-host.ts';
import type { Greeting, TestClient } from './test-client.ts';

/** A one-way message queue between the leader and a learner. */
export class Channel {
  readonly messages: (() => void)[] = [];
  isHeld = false;

  /** Delivers one message. Returns false if none is queued or the test is holding them back. */
  advance(): boolean {
    if (this.isHeld) return false;
    const message = this.messages.shift();
    message?.();
    return message !== undefined;
  }
}

/** One server: a pipeline with its state and clients. */
export class PipelineNode extends ClientHost implements Host {
  #turnRequested = false;
  readonly world: MemoryPipelines;
  readonly state: RestoredState;
  readonly options: ReplicaOptions;
  readonly notes: Note[] = [];
  readonly up = new Channel();
  readonly down = new Channel();
  readonly durable = 0;
  /** Requests that went to the leader. */
  readonly forwarded: { readonly opcode: number; readonly cxid: number; readonly identities: number | null }[] = [];
  readonly pipeline: Pipeline;

  constructor(world: MemoryPipelines, serverId: number, options: Partial<ReplicaOptions>, ordering: Ordering) {
    super();
    this.world = world;
    this.options = { ...plainOptions, serverId, ...options };
    this.state = RestoredState.fresh(this.options);
    this.pipeline = new Pipeline(this.options, this, this.state, ordering);
    this.#setClock();
  }

  append(): void {
    throw new Error('MemoryPipelines does not support disk operations');
  }
  rollLog(): void {
    throw new Error('MemoryPipelines does not support disk operations');
  }
  writeSnapshot(): void {
    throw new Error('MemoryPipelines does not support disk operations');
  }
  requestTurn(): void {
    this.#turnRequested = true;
  }
  halt(reason: string): void {
    throw new Error(reason);
  }
  note(event: Note): void {
    if (event.kind === 'ensemble' && event.level === 'error') throw new Error(event.message);
    this.notes.push(event);
  }

  #setClock(): void {
    const { ctx } = this.pipeline;
    ctx.now = this.world.now;
    ctx.wall = plainOptions.startedAt + this.world.now;
    this.pipeline.sessions.observe(ctx.now);
  }

  run(work: () => void): void {
    this.#setClock();
    work();
    this.pipeline.connections.resumeIfDue();
    do this.pipeline.connections.flush(0);
    while (this.pipeline.connections.resumeDrained() || this.#turned());
  }

  /** Runs the event-loop turn that the pipeline requested. Returns false if it requested none. */
  #turned(): boolean {
    if (!this.#turnRequested) return false;
    this.#turnRequested = false;
    this.pipeline.turn();
    return true;
  }

  step(input: InputBody): void {
    const moment = { now: this.world.now, wall: plainOptions.startedAt + this.world.now };
    this.run(() => {
      const { connections } = this.pipeline;
      if (input.kind === 'opened') connections.opened({ ...input, ...moment });
      else if (input.kind === 'received') connections.received({ ...input, ...moment });
      else if (input.kind === 'closed') connections.closed({ ...input, ...moment });
      else if (input.kind === 'drained') connections.drained({ ...input, ...moment });
      else if (input.kind === 'tick') this.pipeline.expire();
    });
  }

  settle(): void {
    this.world.settle();
  }

  /** Resumes the session of `client` on a new connection to this server. */
  reconnect(client: TestClient, options: Greeting = {}): TestClient {
    const { sessionId, password } = client.welcome!;
    return this.connect({ sessionId, password, ...options });
  }

  get tree(): RestoredState['tree'] {
    return this.state.tree;
  }

  get digest(): string {
    return `${this.tree.lastZxid}:${this.tree.digest.value}`;
  }
}

interface Proposal {
  readonly zxid: Zxid;
  readonly payload: Uint8Array;
}

export class MemoryPipelines {
  now = 1000;
  readonly leader: PipelineNode;
  readonly learners: PipelineNode[] = [];
  /** While true, nothing is committed. */
  isHeld = false;
  /** While true, requests to confirm that the leader still has a quorum stay unanswered. */
  areConfirmationsHeld = false;
  /** Everything that was proposed. */
  readonly log: Proposal[] = [];
  readonly #uncommitted: Proposal[] = [];
  readonly #confirmations: { readonly after: number; readonly done: () => void }[] = [];

  constructor(learners = 1, options: Partial<ReplicaOptions> = {}) {
    this.leader = new PipelineNode(this, 1, options, {
      kind: 'leading',
      lastZxid: 0 as Zxid,
      propose: (header, txn, digest) => {
        const w = new JuteWriter();
        const start = appendRecord(w, header, txn, digest);
        moveData(txn, w.bytes, start);
        const proposal = { zxid: header.zxid, payload: w.bytes.slice(start, w.length - 1) };
        this.log.push(proposal);
        this.#uncommitted.push(proposal);
        return proposal.payload.length;
      },
      confirm: (done) => this.#confirmations.push({ after: this.log.length, done }),
    });
    for (let i = 0; i < learners; i++) this.learners.push(this.#learner(i, options));
  }

  #learner(number: number, options: Partial<ReplicaOptions>): PipelineNode {
    const leader: LeaderAccess = {
      forward: (borrowed, identities) => {
        const request = { ...borrowed, body: borrowed.body.slice() };
        node.forwarded.push({ opcode: request.opcode, cxid: request.cxid, identities: identities?.length ?? null });
        node.up.messages.push(() => {
          if (request.opcode === opcodes.sync) this.#answerSync(node);
          else this.leader.run(() => this.leader.pipeline.leading?.request(number, request, identities));
        });
      },
      revalidate: (session, timeoutMs) =>
        node.up.messages.push(() => this.#revalidate(node, number, session, timeoutMs)),
    };
    const node = new PipelineNode(this, number + 2, options, { kind: 'learning', leader });
    return node;
  }

  #answerSync(node: PipelineNode): void {
    const done = (): void => void node.down.messages.push(() => node.run(() => node.pipeline.learning!.synced()));
    this.#confirmations.push({ after: this.log.length, done });
  }

  #revalidate(node: PipelineNode, number: number, session: SessionId, timeoutMs: number): void {
    this.leader.run(() => {
      const isValid = this.leader.pipeline.leading?.revalidate(number, session, timeoutMs) ?? false;
      node.down.messages.push(() => node.run(() => node.pipeline.learning!.revalidated(session, isValid)));
    });
  }

  get nodes(): PipelineNode[] {
    return [this.leader, ...this.learners];
  }

  /** Commits the next `count` proposals. */
  decide(count: number): void {
    const decided = this.#uncommitted.splice(0, count);
    const last = decided.at(-1);
    if (last === undefined) return;
    for (const learner of this.learners)
      for (const { payload } of decided)
        learner.down.messages.push(() => {
          const { header, txn, digest } = readTxnPayload(payload, 0, payload.length);
          learner.run(() => learner.pipeline.deliver(header, txn));
          if (digest !== undefined && digest.value !== learner.tree.digest.value)
            throw new Error(`the tree differs from the leader's after zxid ${header.zxid}`);
        });
    this.leader.run(() => this.leader.pipeline.committed(last.zxid));
  }

  #confirm(): boolean {
    const oldest = this.#confirmations[0];
    if (this.areConfirmationsHeld || oldest === undefined) return false;
    if (oldest.after > this.log.length - this.#uncommitted.length) return false;
    this.#confirmations.shift();
    this.leader.run(oldest.done);
    return true;
  }

  /** Runs one pending event. False if there is none. */
  advance(): boolean {
    for (const { clients } of this.nodes) for (const client of clients) if (client.deliver()) return true;
    for (const { up } of this.learners) if (up.advance()) return true;
    if (!this.isHeld && this.#uncommitted.length > 0) {
      if (this.#confirm()) return true;
      // Like a real leader, answer a pending sync before committing later proposals.
      const ahead = (this.#confirmations.at(0)?.after ?? 0) - (this.log.length - this.#uncommitted.length);
      this.decide(ahead > 0 ? ahead : this.#uncommitted.length);
      return true;
    }
    return this.#confirm() || this.learners.some(({ down }) => down.advance());
  }

  settle(): void {
    for (let steps = 0; this.advance(); steps++)
      if (steps > 100_000) throw new Error('the request pipelines are still not idle after 100,000 events');
  }

  /** Reports each learner's active sessions to the leader. */
  ping(): void {
    for (const learner of this.learners)
      for (const [session] of learner.pipeline.learning!.takeTouched())
        this.leader.run(() => this.leader.pipeline.leading!.touched(session));
  }

  /** Advances time by `ms`. Every half tick, each server gets a tick and the learners answer the leader's ping. */
  pass(ms: number): void {
    const step = plainOptions.tickMs / 2;
    for (let left = ms; left > 0; left -= step) {
      this.now += Math.min(step, left);
      this.ping();
      for (const node of this.nodes) node.step({ kind: 'tick' });
      this.settle();
    }
  }
}
