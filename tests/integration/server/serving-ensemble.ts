// The members of the harness's ensemble, run in this process so that a test can inspect them.

import type { FlatSettings } from '@corral/config';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { Ensemble } from '../../harness/ensemble.ts';
import { shippedTimeouts } from '../../harness/server.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';

export type ServingRole = 'leader' | 'follower' | 'observer';

/** The settings that start a prepared member in this process. */
export function embedded(member: Server): FlatSettings {
  const lines = Object.fromEntries(member.lines.map((line) => line.split('=')));
  return { ...shippedTimeouts, ...lines, dataDir: member.dataDir };
}

export class TestEnsemble {
  readonly members: RunningServer[] = [];
  readonly #prepared: Ensemble;
  readonly #settings: FlatSettings;

  private constructor(prepared: Ensemble, settings: FlatSettings) {
    this.#prepared = prepared;
    this.#settings = settings;
  }

  /** Starts three voters and one observer, and resolves when all of them are serving. */
  static async start(settings: FlatSettings = {}): Promise<TestEnsemble> {
    const ensemble = new TestEnsemble(await Ensemble.prepare(4, { observersFrom: 4, portInLine: true }), settings);
    for (const member of ensemble.#prepared.members)
      ensemble.members.push(await startServer({ ...embedded(member), ...settings }));
    // `facts.serving()` would also accept a read-only member that has no leader yet.
    await until(() => ensemble.members.every(({ server }) => server.host.engine.isServing));
    return ensemble;
  }

  /** A member that has this role now. */
  one(role: ServingRole): RunningServer {
    const found = this.members.find(({ server }) => server.facts.mode() === role);
    if (found === undefined) throw new Error(`no member is a ${role}`);
    return found;
  }

  /** Starts a stopped member again. */
  async restart(member: RunningServer): Promise<void> {
    const at = this.members.indexOf(member);
    this.members[at] = await startServer({ ...embedded(this.#prepared.members[at]), ...this.#settings });
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop()));
    await this.#prepared.close();
  }
}
