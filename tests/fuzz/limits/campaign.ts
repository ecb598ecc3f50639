// Runs forms against probed servers. Each must stay within its bounds for event loop stalls and memory, and must not
// disturb an ordinary client. Stalls are measured in CPU time, so a busy machine does not count.

import { afterAll, beforeAll, expect } from 'vitest';
import { Ensemble } from '../../harness/ensemble.ts';
import { Server } from '../../harness/server.ts';
import type { Settings } from '../../harness/server.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import type { OpenOptions, Part } from '../../harness/wire/wire.ts';
import { Bystander } from '../bystander.ts';
import { Attacker, frameBytes } from './attacker.ts';
import { numbered } from './form.ts';
import type { Context, Form } from './form.ts';
import { Probe, withProbe } from './probed-server.ts';
import type { Seen } from './probed-server.ts';

const attempts = 3;
/**
 * A late garbage collection adds to both figures: with 500 MB of replies, it exceeds the memory bound in every other
 * attempt. It never lowers them, so a request that is itself too costly fails all of these attempts.
 */
const attemptsBeforeFailing = 12;
/** Garbage collection and cold caches add to the cost of a request, so only a clear excess fails. */
const slack = 1.6;

export class Campaign {
  /** Receives the forms. In an ensemble it is the leader, and the bystander is at a follower. */
  server!: Server;
  #target: Server | Ensemble | undefined;
  #probes: Probe[] = [];
  #bystander!: Bystander;
  #names = 0;

  /** The servers live as long as the current suite. */
  constructor(servers: number, settings?: Settings) {
    beforeAll(() => this.#start(servers, settings));
    afterAll(() => this.#target?.close());
  }

  /** An excess is measured again: compilation and garbage collection affect some attempts, the request affects all. */
  async run(form: Form): Promise<void> {
    const { stallMs = 50, grownMb = 150 } = form;
    const seen: Seen[] = [];
    const least = (key: keyof Seen) => Math.min(...seen.map((each) => each[key]));
    const wouldFail = () => least('stallMs') > stallMs * slack || least('grownMb') > grownMb;
    while (seen.length < (wouldFail() ? attemptsBeforeFailing : attempts)) {
      seen.unshift(await this.#measure(form));
      if (seen[0].stallMs <= stallMs && seen[0].grownMb <= grownMb) return;
      for (const probe of this.#probes) await probe.calibrate();
    }
    expect(least('stallMs'), `${form.what}: stall in ms`).toBeLessThanOrEqual(stallMs * slack);
    expect(least('grownMb'), `${form.what}: growth in MB`).toBeLessThanOrEqual(grownMb);
  }

  async #start(servers: number, settings?: Settings): Promise<void> {
    const options = { settings: { snapCount: 1_000_000, enforceQuota: true, ...settings }, wrap: withProbe };
    const target = (this.#target = await (servers === 1
      ? Server.prepare(options)
      : Ensemble.prepare(servers, options)));
    await target.start();
    this.server = target instanceof Server ? target : await target.whole();
    const followers = target instanceof Server ? [] : target.others(this.server);
    const wire = await Attacker.open(this.server.port);
    for (const path of ['/flat', '/many', '/eph', '/mine']) await wire.call(op.create, body.create(path, null), path);
    await wire.call(op.create, body.create('/megabyte', Buffer.alloc(frameBytes, 1)));
    await wire.plant(100_000, numbered('/flat/n'));
    await wire.close();
    this.#probes = [this.server, ...followers].map((server) => new Probe(server));
    for (const probe of this.#probes) await probe.calibrate();
    this.#bystander = new Bystander(followers.at(0) ?? this.server);
    await this.#bystander.check();
  }

  async #measure(form: Form): Promise<Seen> {
    const { server } = this;
    const open = (options?: OpenOptions) => Attacker.open(server.port, options);
    const a = await open({ timeout: 40_000 });
    const label = ++this.#names;
    const context: Context = { server, port: server.port, a, open, next: () => label, fresh: () => ++this.#names };
    try {
      await form.before?.(context);
      const ends = await Promise.all(this.#probes.map((probe) => probe.begin()));
      await form.run(context);
      const seen = await Promise.all(ends.map((end) => end()));
      const worst = (key: keyof Seen) => Math.max(...seen.map((each) => each[key]));
      return { stallMs: worst('stallMs'), grownMb: worst('grownMb') };
    } finally {
      a.drop();
      await this.#bystander.check();
      await this.#cleanUp();
    }
  }

  async #cleanUp(): Promise<void> {
    const wire = await Wire.open(this.server.port);
    const names = (await wire.call(op.getChildren, body.pathWatch('/many'))).names();
    const deletes = names.map((name): Part => [op.delete, body.pathVersion(`/many/${name}`)]);
    while (deletes.length > 0) await wire.request(op.multi, body.multi(deletes.splice(0, 1000)));
    await wire.close();
  }
}
