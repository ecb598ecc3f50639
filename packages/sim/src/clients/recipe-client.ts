// The lock and the work queue for a simulated client. They follow @corral/recipes, whose promises cannot run within a
// simulator event, but have no priorities, delays or attempt counts.

import { errorCodes } from '@corral/protocol';
import type { ClientOp, Done, SimClient } from './clients.ts';

/** The parents of the lock's contenders, the queue's items, and the claims on those items. */
export const recipePaths = { locks: '/locks', items: '/items', taken: '/taken' } as const;

/** The client's own view of its state. `failed`: a request was refused unexpectedly, as when a parent node is deleted. */
export type RecipeState = 'idle' | 'busy' | 'waiting' | 'holding' | 'working' | 'expired' | 'failed';

/** Yields requests and receives their outcomes. Yielding `event` waits for a watch event or a reconnect. */
type Procedure<T = RecipeState> = Generator<ClientOp | 'event', T, Done>;

export const isSequential = (name: string): boolean => /-\d{10}$/.test(name);

/** The sequential nodes among `names`, lowest number first. */
export const inSequence = (names: readonly string[]): string[] =>
  names.filter(isSequential).sort((a, b) => Number(a.slice(-10)) - Number(b.slice(-10)));

/** The client of a lock node, or the name of an item: `p` for `p-0000000001`. */
export const prefixOf = (name: string): string => name.slice(0, -11);

/** Repeats a request after each connection loss, until it gets a reply. */
function* retry(op: ClientOp): Procedure<Done> {
  for (;;) {
    const done = yield op;
    if (done.outcome !== 'unknown') return done;
  }
}

export class RecipeClient {
  state: RecipeState = 'idle';
  /** The name of the client's own lock node, or of the item that it has claimed. */
  node = '';
  /** The name of the lock node whose deletion the client is waiting for. */
  watched: string | undefined;
  /** Number of watch events received. */
  events = 0;
  readonly #name: string;
  readonly #client: SimClient;
  #session = 0n;
  #procedure: Procedure | undefined;
  #pending: ClientOp | undefined;
  /** True if a watch fired, or was lost with its connection, since the procedure last waited. */
  #isStale = false;

  constructor(name: string, client: SimClient) {
    this.#name = name;
    this.#client = client;
    const { answered } = client;
    client.answered = (done) => (done.op === this.#pending ? this.#resume(done) : answered?.(done));
    client.connected = () => (client.session === this.#session ? this.#wake() : this.#expire());
    client.notified = () => {
      this.events++;
      this.#wake();
    };
  }

  begin(verb: 'acquire' | 'unlock' | 'take' | 'ack'): void {
    this.#session = this.#client.session;
    this.#isStale = false;
    if (verb === 'acquire') this.#procedure = this.#acquire();
    else if (verb === 'take') this.#procedure = this.#take();
    else this.#procedure = verb === 'unlock' ? this.#unlock() : this.#ack();
    this.#resume();
  }

  #resume(done?: Done): void {
    this.#pending = undefined;
    const next = done === undefined ? this.#procedure!.next() : this.#procedure!.next(done);
    if (next.done === true) this.state = next.value;
    else if (next.value === 'event') {
      this.state = 'waiting';
      if (this.#isStale) this.#wake();
    } else {
      this.state = 'busy';
      this.#client.submit((this.#pending = next.value));
    }
  }

  #wake(): void {
    this.#isStale = this.state !== 'waiting';
    if (this.state === 'waiting') this.#resume();
  }

  /** On session expiry, drops the queued request: in a new session, an ack would delete another consumer's claim. */
  #expire(): void {
    const { plan } = this.#client;
    if (this.#pending !== undefined && plan.includes(this.#pending)) plan.splice(plan.indexOf(this.#pending), 1);
    this.#pending = this.watched = undefined;
    if (this.state !== 'idle') this.state = 'expired';
  }

  *#acquire(): Procedure {
    const { locks } = recipePaths;
    for (let position = -1; ;) {
      if (position < 0) {
        const path = `${locks}/${this.#name}-`;
        const { outcome } = yield { kind: 'create', path, value: '', ephemeral: true, sequential: true };
        if (outcome === 'refused') return 'failed';
        // The create may have committed without a reply. After a sync, the list of children shows whether it did.
        if (outcome === 'unknown') yield* retry({ kind: 'sync', path: locks });
      }
      const { children } = yield* retry({ kind: 'children', path: locks, watch: false });
      if (children === undefined) return 'failed';
      const contenders = inSequence(children);
      position = contenders.findIndex((name) => prefixOf(name) === this.#name);
      if (position < 0) continue;
      this.node = contenders[position];
      if (position === 0) return 'holding';
      const predecessor = contenders[position - 1];
      const { outcome } = yield* retry({ kind: 'exists', path: `${locks}/${predecessor}`, watch: true });
      if (outcome !== 'ok') continue;
      this.watched = predecessor;
      yield 'event';
      this.watched = undefined;
    }
  }

  *#unlock(): Procedure {
    yield* retry({ kind: 'delete', path: `${recipePaths.locks}/${this.node}` });
    return 'idle';
  }

  *#take(): Procedure {
    for (;;) {
      const { children: items } = yield* retry({ kind: 'children', path: recipePaths.items, watch: true });
      const { children: taken } = yield* retry({ kind: 'children', path: recipePaths.taken, watch: true });
      if (items === undefined || taken === undefined) return 'failed';
      const free = inSequence(items).find((name) => !taken.includes(name));
      if (free === undefined) {
        yield 'event';
        continue;
      }
      this.node = free;
      const error = yield* this.#claim();
      if (error === 0) return 'working';
      if (error !== errorCodes.NodeExists && error !== errorCodes.NoNode) return 'failed';
    }
  }

  /** Creates the claim if the item still exists. Returns the error code, or 0 if this session owns the claim. */
  *#claim(): Procedure<number> {
    const path = `${recipePaths.taken}/${this.node}`;
    const create = { kind: 'create', path, value: this.#name, ephemeral: true } as const;
    const check = { kind: 'check', path: `${recipePaths.items}/${this.node}` } as const;
    const claim: ClientOp = { kind: 'atomic', path, parts: [create, check] };
    const first = yield claim;
    if (first.outcome !== 'unknown') return first.error;
    const { error } = yield* retry(claim);
    const { owner } = yield* retry({ kind: 'exists', path, watch: false });
    return owner === this.#session ? 0 : error;
  }

  *#ack(): Procedure {
    const paths = [recipePaths.items, recipePaths.taken].map((parent) => `${parent}/${this.node}`);
    yield* retry({ kind: 'atomic', path: paths[0], parts: paths.map((path) => ({ kind: 'delete', path })) });
    return 'idle';
  }
}
