// The delays that the simulator has injected into one disk.

/** An epoch and its copy as new files: for each a create, a write, an fsync, a rename and an fsync of the directory. */
const epochWriteOperations = 10;
/** In place: one step writes both, and one syncs both. */
const overwriteOperations = 2;

export class DiskDelays {
  /** The longest delay of a write of acceptedEpoch, or of the operations that it waited for. */
  epochWriteMs = 0;
  readonly #recent: number[] = [];
  #sumMs = 0;
  #operationsLeft = 0;

  epochWriteBegins(how: 'inPlace' | 'asNewFiles'): void {
    this.#operationsLeft = how === 'inPlace' ? overwriteOperations : epochWriteOperations;
  }

  add(ms: number): void {
    this.#sumMs += ms;
    if (this.#recent.push(ms) > epochWriteOperations) this.#sumMs -= this.#recent.shift()!;
    if (this.#operationsLeft-- > 0) this.epochWriteMs = Math.max(this.epochWriteMs, this.#sumMs);
  }
}
