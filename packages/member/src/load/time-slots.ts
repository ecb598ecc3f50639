// A sliding window as a ring of time slots. Old slots are replaced on use, so it needs no timer.

export class TimeSlots<T> {
  readonly #slotMs: number;
  readonly #make: () => T;
  readonly #ring: ({ readonly number: number; readonly value: T } | undefined)[];

  /** Keeps the current slot and at least `windowMs` before it. */
  constructor(windowMs: number, slotMs: number, make: () => T) {
    this.#slotMs = slotMs;
    this.#make = make;
    this.#ring = Array.from({ length: windowMs / slotMs + 1 }, () => undefined);
  }

  at(time: number): T {
    const number = Math.max(0, Math.floor(time / this.#slotMs));
    const index = number % this.#ring.length;
    const slot = this.#ring[index];
    return (slot?.number === number ? slot : (this.#ring[index] = { number, value: this.#make() })).value;
  }

  /** The slots that end after `time`. */
  since(time: number): T[] {
    return this.#ring.flatMap((slot) => (slot && (slot.number + 1) * this.#slotMs > time ? [slot.value] : []));
  }
}
