// The part of `Machine` that every engine of the core has, and the standalone server.

import type { Input, Member, Moment, Replica, SnapshotSource } from '@corral/core';
import type { Zxid } from '@corral/protocol';
import type { ClientConnection, Machine } from './machine.ts';

export class EngineMachine<E extends Member | Replica> {
  protected readonly engine: E;

  constructor(engine: E) {
    this.engine = engine;
  }

  start(moment: Moment): void {
    this.engine.step({ kind: 'start', ...moment });
  }
  step(input: Input): void {
    this.engine.step(input);
  }
  get acceptsClients(): boolean {
    return this.engine.isServing;
  }
  get digest(): bigint {
    return this.engine.inspect().tree.digest.value;
  }
  read(path: string): string | undefined {
    const { tree } = this.engine.inspect();
    const node = tree.find(path);
    return node < 0 ? undefined : String.fromCharCode(...(tree.data(node) ?? []));
  }
  get ephemerals(): number {
    return this.engine.inspect().tree.ephemeralCount;
  }
  get sessions(): readonly bigint[] {
    return [...this.engine.inspect().sessions.values()].map(({ id }) => id);
  }
  get connections(): readonly ClientConnection[] {
    return [...this.engine.inspect().connections.values()];
  }
  get cacheSource(): Machine['cacheSource'] {
    return this.engine.cacheSource;
  }
  snapshotSource(): SnapshotSource {
    return this.engine.snapshotSource();
  }
}

/** To the checkers, a standalone server is the only voter, and leads epoch 0. */
export class StandaloneMachine extends EngineMachine<Replica> implements Machine {
  readonly role = 'leading';
  readonly epoch = 0;
  readonly isServing = true;
  readonly electsBy = undefined;

  handOver(): void {
    // There is no successor.
  }
  get applied(): Zxid {
    return this.engine.inspect().tree.lastZxid;
  }
  get logged(): Zxid {
    return this.applied;
  }
}
