// The data that a persistent node should have, and the data that it has. A refused `set` fails alone: the node goes on
// with its earlier data. If there is no room even for that, the node waits for room.

import { ZkError } from '@corral/client/core';
import type { DataInput } from '@corral/client/core';
import { copyOf, isData } from '../kernel/data.ts';
import { lacksRoom } from '../kernel/transient.ts';

export class NodeData {
  #wanted: DataInput;
  /** Undefined while the node is missing, or its data is unknown. */
  #written: DataInput | undefined;
  /** The last data that a server has accepted. */
  #accepted: DataInput | undefined;
  #refusal: ZkError | null = null;

  constructor(data: DataInput) {
    this.#wanted = copyOf(data);
  }

  get wanted(): DataInput {
    return this.#wanted;
  }

  get written(): DataInput | undefined {
    return this.#written;
  }

  get accepted(): DataInput | undefined {
    return this.#accepted;
  }

  get isCurrent(): boolean {
    return this.#written === this.#wanted;
  }

  want(data: unknown): void {
    if (!isData(data)) throw new TypeError(`data must be text, bytes or null, not ${typeof data}`);
    this.#wanted = copyOf(data);
  }

  wrote(data: DataInput): void {
    this.#written = data;
    this.#accepted = data;
  }

  forget(): void {
    this.#written = undefined;
  }

  /** Handles a refused attempt to write `data`, and says how the node goes on. Throws the error if it cannot. */
  refused(data: DataInput, error: unknown): 'retry' | 'waitForRoom' {
    if (this.#accepted === undefined || !ZkError.is(error) || error.code === 'Aborted') throw error;
    const wasAccepted = data === this.#accepted;
    if (wasAccepted && !lacksRoom(error)) throw error;
    if (wasAccepted || error.ambiguous) this.forget();
    if (data === this.#wanted) {
      this.#wanted = this.#accepted;
      this.#refusal = error;
    }
    return wasAccepted ? 'waitForRoom' : 'retry';
  }

  /** For `Notifier.each`: has a result when the node is up to date, and throws if the wanted data is refused first. */
  poller(): () => true[] {
    const earlier = this.#refusal;
    return () => {
      if (this.#refusal !== null && this.#refusal !== earlier) throw this.#refusal;
      return this.isCurrent ? [true] : [];
    };
  }
}
