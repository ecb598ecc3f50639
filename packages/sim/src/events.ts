// The event queue. Events are ordered by time and then by the order of their creation, never by the inner workings of
// the queue. It is also the entry `@corral/sim/events`, for tests that want virtual time without the simulator.

export interface SimEvent {
  readonly time: number;
  readonly sequence: number;
  readonly run: () => void;
  isCancelled: boolean;
  cancel(): void;
}

export class EventQueue {
  readonly #heap: SimEvent[] = [];
  #sequence = 0;
  /** The current simulated time, in milliseconds. */
  now = 0;
  /** Number of events run. */
  count = 0;
  /** Picks how many events scheduled later for the same time may overtake a new event. If undefined, none may. */
  placesBack: (() => number) | undefined;

  /**
   * Makes sequence numbers unique from now on. With `placesBack`, two events can tie, and their order then depends on
   * the heap's shape, which reading `nextTime` may change. Random runs do not call this, so their traces stay the same.
   */
  breakTies(): void {
    const { placesBack } = this;
    if (placesBack !== undefined) this.placesBack = () => placesBack() + (this.#sequence % 1024) / 1024;
  }

  get isEmpty(): boolean {
    return this.#heap.length === 0;
  }

  after(delayMs: number, run: () => void): SimEvent {
    return this.at(this.now + delayMs, run);
  }

  at(time: number, run: () => void): SimEvent {
    const place = this.#sequence++ + (this.placesBack?.() ?? 0);
    const event = new PlannedEvent(Math.max(time, this.now), place, run);
    const heap = this.#heap;
    let at = heap.push(event) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (isBefore(heap[parent], event)) break;
      heap[at] = heap[parent];
      at = parent;
    }
    heap[at] = event;
    return event;
  }

  /** When the next event is due; Infinity when there is none. */
  get nextTime(): number {
    this.#dropCancelled();
    return this.#heap.length === 0 ? Infinity : this.#heap[0].time;
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    this.#dropCancelled();
    if (this.#heap.length === 0) return false;
    const event = this.#pop();
    this.now = event.time;
    this.count++;
    event.run();
    return true;
  }

  #dropCancelled(): void {
    while (this.#heap.length > 0 && this.#heap[0].isCancelled) this.#pop();
  }

  #pop(): SimEvent {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop()!;
    if (heap.length === 0) return first;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1], heap[child])) child++;
      if (isBefore(last, heap[child])) break;
      heap[at] = heap[child];
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

class PlannedEvent implements SimEvent {
  readonly time: number;
  readonly sequence: number;
  readonly run: () => void;
  isCancelled = false;

  constructor(time: number, sequence: number, run: () => void) {
    this.time = time;
    this.sequence = sequence;
    this.run = run;
  }

  cancel(): void {
    this.isCancelled = true;
  }
}

const isBefore = (a: SimEvent, b: SimEvent): boolean =>
  a.time < b.time || (a.time === b.time && a.sequence < b.sequence);
