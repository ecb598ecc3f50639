// Changes an ensemble member by member, while kazoo and the Java client keep writing in one session each.

import type { Ensemble } from '../../harness/ensemble.ts';
import { step } from '../../harness/fixtures.ts';
import type { Settings } from '../../harness/server.ts';
import { sameTree } from '../../harness/tree.ts';
import { javaProgram, kazooProgram } from '../clients/install.ts';
import { Writer } from './writers.ts';

export class Rolling {
  readonly #ensemble: Ensemble;
  readonly #writers: readonly Writer[];

  private constructor(ensemble: Ensemble, writers: readonly Writer[]) {
    this.#ensemble = ensemble;
    this.#writers = writers;
  }

  static async begin(ensemble: Ensemble): Promise<Rolling> {
    const kazoo = await kazooProgram('mixed-ensemble/writer.py');
    const java = await javaProgram('mixed-ensemble/Writer.java');
    const hosts = ensemble.connectString;
    const rolling = new Rolling(ensemble, [new Writer('kazoo', kazoo, hosts), new Writer('java', java, hosts)]);
    await rolling.#progress(60);
    await rolling.#check();
    return rolling;
  }

  /** Replaces the followers first and the leader last, as the guide recommends. */
  async replaceWith(kind: string, count = Infinity): Promise<void> {
    const leader = await this.#ensemble.leader();
    for (const member of [...this.#ensemble.others(leader), leader].slice(0, count)) {
      await step(`server ${member.sid} becomes ${kind}`, async () => {
        member.kind = kind;
        await member.restart();
        await this.#progress(60);
        await this.#check();
      });
    }
  }

  restartWith(settings: Settings): Promise<void> {
    return step(`restart with ${JSON.stringify(settings)}`, async () => {
      for (const member of this.#ensemble.members) {
        member.settings = { ...member.settings, ...settings };
        await member.restart();
        await this.#progress(20);
      }
      await this.#check();
    });
  }

  end(): Promise<void> {
    return this.#verifyAfter('stop', /^done /m);
  }

  async #progress(count: number): Promise<void> {
    await this.#ensemble.whole();
    await Promise.all(this.#writers.map((writer) => writer.progress(count)));
  }

  async #check(): Promise<void> {
    await this.#verifyAfter('pause', /^paused /m);
    for (const { dialogue } of this.#writers) await dialogue.send('resume', /^ack /m);
  }

  async #verifyAfter(command: string, reply: RegExp): Promise<void> {
    for (const { dialogue } of this.#writers) await dialogue.send(command, reply);
    const tree = await sameTree(this.#ensemble.members);
    for (const writer of this.#writers) writer.verify(tree);
  }
}
