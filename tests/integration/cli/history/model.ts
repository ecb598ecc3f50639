// Random writes below /h, a plain list of the states that they produce, and checks of the CLI against that list.

import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { formatZxid, parentPath } from '@corral/protocol';
import { expect } from 'vitest';
import type { Random } from '../../../harness/random.ts';
import { runLine } from '../corral.ts';
import type { Ran } from '../corral.ts';

type Values = Readonly<Record<string, string | undefined>>;

interface Row {
  readonly zxid: string;
  readonly path: string;
  readonly before: { readonly data: string | null } | null;
  readonly after: { readonly data: string | null } | null;
}

interface Listing {
  readonly after: string;
  readonly revisions: Row[];
  readonly gaps: { after: string; upTo: string }[];
}

const paths = ['/h/a', '/h/ab', '/h/a/x', '/h/a/节点', '/h/a/x/y', '/h/ab/x'];
const ephemeral = 'ephemeral';

export const rowText = ({ zxid, path, before, after }: Row): string => `${zxid} ${path} ${before?.data} ${after?.data}`;

export class HistoryModel {
  readonly states: { zxid: number; values: Values }[] = [];
  readonly #random: Random;
  server: string;

  constructor(server: string, random: Random) {
    this.server = server;
    this.#random = random;
  }

  get #values(): Values {
    return this.states.at(-1)?.values ?? {};
  }

  run(...args: readonly string[]): Promise<Ran> {
    return runLine([...args, '-s', this.server, '--timeout', '60s', '-o', 'json', '-y'], {}, {});
  }

  #record(zxid: bigint, changes: Values): void {
    this.states.push({ zxid: Number(zxid), values: { ...this.#values, ...changes } });
  }

  async write(count: number): Promise<void> {
    await using client = await connect(this.server);
    if (this.states.length === 0) this.#record((await client.create('/h', 'top')).stat.czxid, { '/h': 'top' });
    for (let left = count; left > 0; left--) await this.#writeOnce(client);
  }

  async #writeOnce(client: Client): Promise<void> {
    const [random, values, data] = [this.#random, this.#values, `v${this.states.length}`];
    const path = random.pick(paths.filter((one) => values[parentPath(one)] !== undefined));
    const isLeaf = paths.every((one) => parentPath(one) !== path || values[one] === undefined);
    if (random.chance(0.1)) {
      await expect(client.multi().set('/h', 'never').delete('/missing').commit()).rejects.toThrow('/missing');
    } else if (values[path] === undefined) {
      this.#record((await client.create(path, data)).stat.czxid, { [path]: data });
    } else if (isLeaf && random.chance(0.4)) {
      await client.delete(path);
      this.#record((await client.get(parentPath(path))).stat.pzxid, { [path]: undefined });
    } else if (random.chance(0.3)) {
      const [stat] = await client.multi().set(path, 'between').set('/h', data).set(path, data).commit();
      this.#record(stat.mzxid, { [path]: data, '/h': data });
    } else this.#record((await client.set(path, data)).mzxid, { [path]: data });
  }

  /** Closes a session with more than 64 KiB of ephemeral paths, which Corral does not list in the log. */
  async closeLargeSession(): Promise<void> {
    const owned = Array.from({ length: 40 }, (_, at) => `/h/${at}${'e'.repeat(2000)}`);
    const owner = await connect(this.server);
    const multi = owner.multi();
    for (const path of owned) multi.create(path, ephemeral, { mode: 'ephemeral' });
    await multi.commit();
    this.#record((await owner.get('/h')).stat.pzxid, Object.fromEntries(owned.map((path) => [path, ephemeral])));
    await owner.close();
    await using client = await connect(this.server);
    this.#record((await client.get('/h')).stat.pzxid, Object.fromEntries(owned.map((path) => [path, undefined])));
  }

  /** The changes of the transactions that `isListed` accepts, sorted. */
  rows(isListed: (zxid: number) => boolean): string[] {
    const rows = this.states.flatMap(({ zxid, values }, at) => {
      const before = at === 0 ? {} : this.states[at - 1].values;
      const changed = Object.keys(values).filter((path) => isListed(zxid) && values[path] !== before[path]);
      return changed.map((path) => `${formatZxid(zxid)} ${path} ${before[path]} ${values[path]}`);
    });
    return rows.sort();
  }

  /** Checks `history` and some past reads. Returns the number of states that the source says it does not have. */
  async checkReads(source: readonly string[], samples = 8): Promise<number> {
    const { out, err, code } = await this.run('history', '/h', '-r', ...source);
    expect(out, err).not.toBe('');
    const { after, revisions, gaps } = JSON.parse(out) as Listing;
    expect(code).toBe(gaps.length > 0 ? 1 : 0);
    const unknown = [{ after: '0x0', upTo: after }, ...gaps];
    const isListed = (zxid: number) => !unknown.some((gap) => zxid > Number(gap.after) && zxid <= Number(gap.upTo));
    expect(revisions.map(rowText).sort()).toEqual(this.rows(isListed));
    for (let left = samples; left > 0; left--) {
      const { zxid, values } = this.#random.pick(this.states);
      const ran = await this.run('export', '/h', '--at', formatZxid(zxid), ...source);
      if (isListed(zxid) || ran.code === 0) expectExport(ran, values);
      else expect(ran.err).toMatch(/has a gap|before the retained history/);
    }
    return this.states.filter(({ zxid }) => !isListed(zxid)).length;
  }

  /** Undoes the last write, and restores some of the last `reach` states. The model is out of date afterwards. */
  async checkReverts(source: readonly string[], reach = Infinity): Promise<void> {
    const revert = async (values: Values, ...args: string[]): Promise<void> => {
      const { code, err } = await this.run(...args, ...source);
      expect(code, err).toBe(0);
      expectExport(await this.run('export', '/h'), values);
    };
    await revert(this.states.at(-2)!.values, 'undo', formatZxid(this.states.at(-1)!.zxid));
    for (let left = 4; left > 0; left--) {
      const { zxid, values } = this.#random.pick(this.states.slice(-reach));
      await revert(values, 'restore', '/h', '--at', formatZxid(zxid));
    }
  }
}

function expectExport({ out, err, code }: Ran, values: Values): void {
  expect(code, err).toBe(0);
  const { nodes } = JSON.parse(out) as { nodes: { path: string; data: string }[] };
  const lasting = Object.entries(values).filter(([, data]) => data !== ephemeral);
  expect(Object.fromEntries(nodes.map(({ path, data }) => [`/h${path}`, data]))).toEqual(Object.fromEntries(lasting));
}
