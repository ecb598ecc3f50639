// The delays that the simulator has injected into one disk.

/** An epoch and its copy: for each a create, a write, an fsync, a rename and an fsync of the directory. */
const epochWriteOperations = 10;

export class DiskDelays {
  /** The longest time that the disk has taken for as many operations in a row as an epoch write has. */
  epochWriteMs = 0;
  readonly #recent: number[] = [];
  #sumMs = 0;

  add(ms: number): void {
    this.#sumMs += ms;
    if (this.#recent.push(ms) > epochWriteOperations) this.#sumMs -= this.#recent.shift()!;
    this.epochWriteMs = Math.max(this.epochWriteMs, this.#sumMs);
  }
}
