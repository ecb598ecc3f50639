// A server and a backup directory for one test.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import type { FlatSettings } from '@corral/config';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { expect, onTestFinished } from 'vitest';
import { writeAged } from '../../harness/aged.ts';
import { until } from '../../harness/wait.ts';
import { runLine } from './corral.ts';
import type { Ran, Surroundings } from './corral.ts';

interface Row {
  readonly chain: string;
  readonly history: string;
  readonly to: string;
}

export class Scene {
  readonly dir = mkdtempSync(join(tmpdir(), 'corral-backup-'));
  readonly location = join(this.dir, 'place');
  readonly dataDir = join(this.dir, 'data');
  server: RunningServer | undefined;
  client!: Client;
  #restores = 0;

  static async begin(settings: FlatSettings = {}, agedTo?: number): Promise<Scene> {
    const scene = new Scene();
    onTestFinished(async () => {
      await scene.stop();
      rmSync(scene.dir, { recursive: true, force: true });
    });
    if (agedTo !== undefined) writeAged(scene.dataDir, agedTo);
    await scene.start(settings);
    await scene.client.create('/value', 'first');
    return scene;
  }

  async start(settings: FlatSettings = {}): Promise<void> {
    await this.startServer(settings);
    this.client = await connect(`127.0.0.1:${this.server!.port}`, { failFast: false });
  }

  async startServer(settings: FlatSettings): Promise<void> {
    const admin = { 'admin.enableServer': true, 'admin.serverPort': 0, 'admin.rateLimiterIntervalInMS': 0 };
    const { dataDir } = this;
    this.server = await startServer({ clientPort: 0, dataDir, preAllocSize: 64, ...admin, ...settings });
    await until(() => this.server!.server.host.engine.isServing, { intervalMs: 10 });
  }

  async stop(): Promise<void> {
    if (this.server === undefined) return;
    await this.client.close();
    await this.server.stop();
    this.server = undefined;
  }

  get admin(): string {
    return new URL(this.server!.adminUrls[0]).host;
  }

  corral(args: readonly string[], around: Surroundings = {}): Promise<Ran> {
    return runLine(args, around, { CORRAL_CONFIG: join(this.dir, 'contexts.json') });
  }

  backup(verb: string, ...args: readonly string[]): Promise<Ran> {
    return this.corral(['backup', verb, this.location, ...args]);
  }

  /** Runs `corral backup run`, and expects it to succeed. */
  ship(...args: readonly string[]): Promise<Ran> {
    return this.shipWithCode(0, ...args);
  }

  async shipWithCode(code: number, ...args: readonly string[]): Promise<Ran> {
    const ran = await this.backup('run', '--admin', this.admin, ...args);
    expect(ran.code, ran.err).toBe(code);
    return ran;
  }

  newChain(...args: readonly string[]): Promise<Ran> {
    return this.ship('--snapshot-every', '1ms', ...args);
  }

  /** Returns the zxid of the write. */
  async set(value: string | Uint8Array): Promise<string> {
    return `0x${(await this.client.set('/value', value)).mzxid.toString(16)}`;
  }

  async rows(): Promise<Row[]> {
    return JSON.parse((await this.backup('list', '-o', 'json')).out) as Row[];
  }

  /** Paths of the objects of one kind, oldest first. */
  async objects(kind: 'log' | 'snapshot' | 'manifest'): Promise<string[]> {
    return (await this.rows()).flatMap(({ chain }) => {
      const names = readdirSync(join(this.location, chain)).filter((name) => name.startsWith(kind));
      return names.sort().map((name) => join(this.location, chain, name));
    });
  }

  async restore(...args: readonly string[]): Promise<Ran & { readonly dataDir: string }> {
    const dataDir = join(this.dir, `restored-${++this.#restores}`, 'data');
    return { ...(await this.backup('restore', '--data-dir', dataDir, ...args)), dataDir };
  }

  /** The data of /value after a restore that has to succeed. */
  async restoredValue(...args: readonly string[]): Promise<string> {
    const { code, out, err } = await this.restore(...args);
    expect(code, err).toBe(0);
    const exported = await this.corral(['export', `file:${out.trim()}#/value`]);
    return /"data": "(.*)"/.exec(exported.out)![1];
  }
}

/** A timestamp strictly between the preceding and the following writes. */
export async function moment(): Promise<string> {
  await sleep(3);
  const now = new Date().toISOString();
  await sleep(3);
  return now;
}

/** Matches a result with this exit code and this text on stderr. */
export const failing = (code: number, text: string) => ({ code, err: expect.stringContaining(text) as string });
