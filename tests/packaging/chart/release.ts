// The Helm release `corral` in a private cluster, with operator actions, faults and checks.

import { renameSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import { expect, onTestFinished } from 'vitest';
import { messageOf } from '../../harness/errors.ts';
import { eventually, until } from '../../harness/wait.ts';
import type { Endpoint } from '../../harness/workload/session.ts';
import { Workload } from '../../harness/workload/workload.ts';
import { ControlPlane, versions } from './control-plane.ts';
import { chart, helm, namespace } from './helm.ts';
import type { Values } from './helm.ts';
import { Kubelet } from './kubelet.ts';
import { Machine } from './machine.ts';
import { dataOf } from './objects.ts';
import type { PodManifest } from './objects.ts';
import type { Pod } from './pod.ts';

export type Login = Pick<Endpoint, 'tls' | 'sasl'>;

/** Sessions outlast a busy machine, and followers give up on a dead leader after four seconds. */
export const timing = { maxSessionTimeout: 120_000, syncLimit: 2 };

const slowly = { intervalMs: 300 };
const range = (length: number): number[] => Array.from({ length }, (_, ordinal) => ordinal);
const podName = (ordinal: number): string => `corral-${ordinal}`;

export class Release {
  readonly api = new ControlPlane();
  readonly #machine = new Machine();
  readonly kubelet = new Kubelet(this.api, this.#machine);
  readonly #workload = new Workload([], { clients: 1, rate: 5 });

  /** Where clients reach the pods, and their default login. The manifest of `corral init` differs from the chart. */
  access: { domain: string; tlsPort: number; login?: Login } = {
    domain: `corral-headless.${namespace}.svc.cluster.local`,
    tlsPort: 3181,
  };

  /** Starts an empty cluster that lasts as long as the current test. */
  static async prepare({ ipv6 = false } = {}): Promise<Release> {
    const release = new Release();
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') console.error(logsOf(release.#pods));
      await release.kubelet.close().finally(() => Promise.all([release.api.close(), release.#machine.close()]));
    });
    await release.#machine.start(ipv6);
    await release.api.startApi(versions.current, ipv6);
    release.api.startControllers();
    release.kubelet.start();
    return release;
  }

  get #pods(): Pod[] {
    return [...this.kubelet.pods.values()].filter(({ isStopped }) => !isStopped);
  }

  get servers(): Pod[] {
    return this.#pods.filter(({ name }) => /^corral-\d$/.test(name));
  }

  /** Waits until the pod exists. */
  pod(ordinal: number): Promise<Pod> {
    return until(() => this.servers.find(({ name }) => name === podName(ordinal)), { what: podName(ordinal) });
  }

  /** The decoded Secrets by name. */
  async secrets(): Promise<Record<string, Record<string, string>>> {
    return Object.fromEntries((await this.api.list('secrets')).map((one) => [one.metadata.name, dataOf(one)]));
  }

  /** Runs Helm. If a hook fails, the error includes its log. */
  async helm(args: readonly string[], values?: Values): Promise<string> {
    const before = this.#pods;
    return helm(args, values, this.api.env).catch((cause: unknown) => {
      const failed = this.#pods.filter((pod) => pod.phase === 'Failed' && !before.includes(pod));
      throw new Error(`${messageOf(cause)}${logsOf(failed)}`, { cause });
    });
  }

  /** Installs or upgrades. Helm waits for the hooks, but not for the pods. */
  async apply(values: Values, ...flags: string[]): Promise<void> {
    await this.helm(['upgrade', 'corral', chart, '--install', '--reuse-values', ...flags], values);
  }

  /** Installs or upgrades the release, and waits until every pod is up to date and ready. */
  async upgrade(values: Values): Promise<void> {
    await this.apply(values);
    await this.rolledOut();
  }

  async rolledOut(): Promise<void> {
    await this.api.kubectl(['rollout', 'status', 'statefulset/corral', '--timeout=10m']);
  }

  /** Scales under load, and checks that the first pod keeps running. */
  async scale(replicaCount: number): Promise<void> {
    const first = await this.pod(0);
    await this.underLoad(async () => {
      await this.upgrade({ replicaCount });
      await until(() => this.servers.length === replicaCount);
    });
    await this.verify(replicaCount);
    expect(first).toMatchObject({ isStopped: false, restarts: 0 });
  }

  /** Uninstalls the release, and deletes the volumes of the servers. */
  async uninstall(): Promise<void> {
    await this.helm(['uninstall', 'corral']);
    await until(() => this.servers.length === 0);
    const claims = (await this.api.list('persistentvolumeclaims')).map(({ metadata }) => metadata.name);
    const own = claims.filter((name) => name.startsWith('data-'));
    await this.api.kubectl(['delete', 'pvc', ...own, '--timeout=3m']);
    for (const name of own) rmSync(this.#machine.claimDir(name), { recursive: true, force: true });
  }

  /** Creates a job with these arguments of `kubectl create`, waits until it has succeeded, and deletes it. */
  async runJob(name: string, ...create: string[]): Promise<void> {
    await this.api.kubectl(['create', ...create]);
    await this.api.kubectl(['wait', '--for=condition=complete', '--timeout=3m', `job/${name}`]);
    await this.api.kubectl(['delete', `job/${name}`]);
  }

  /** Creates the claim `backups`, and runs the job of the CronJob once. */
  async backUp(): Promise<void> {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await this.api.call('POST', 'persistentvolumeclaims', { metadata: { name: 'backups' }, spec });
    await this.runJob('backup', 'job', 'backup', '--from=cronjob/corral-backup');
  }

  /** Deletes pods, and keeps their replacements Pending until `start`. SIGKILL is a machine failure. */
  async stop(ordinals: readonly number[], signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    const pods = await Promise.all(ordinals.map((ordinal) => this.pod(ordinal)));
    for (const { name } of pods) this.kubelet.unschedulable.add(name);
    await Promise.all(pods.map((pod) => pod.stop(signal)));
    // Waits by uid, because the controller reuses each name at once.
    await this.api.kubectl(['delete', 'pod', ...pods.map(({ name }) => name), '--wait=false']);
    const isOld = ({ metadata }: PodManifest): boolean =>
      pods.some((pod) => pod === this.kubelet.pods.get(metadata.uid));
    await until(async () => !(await this.api.list<PodManifest>('pods')).some(isOld), slowly);
  }

  async start(ordinals: readonly number[]): Promise<void> {
    for (const ordinal of ordinals) this.kubelet.unschedulable.delete(podName(ordinal));
    for (const ordinal of ordinals) await this.pod(ordinal);
  }

  /** Empties the volume of a stopped pod. The result puts the data back. */
  emptyVolume(ordinal: number): () => void {
    const dir = this.#machine.claimDir(`data-${podName(ordinal)}`);
    rmSync(`${dir}.saved`, { recursive: true, force: true });
    renameSync(dir, `${dir}.saved`);
    return () => {
      rmSync(dir, { recursive: true, force: true });
      renameSync(`${dir}.saved`, dir);
    };
  }

  async endpoint(ordinal: number, { tls, sasl }: Login = this.access.login ?? {}): Promise<Endpoint> {
    const servername = `${podName(ordinal)}.${this.access.domain}`;
    const port = await this.#machine.forward(servername, tls ? this.access.tlsPort : 2181);
    return { host: '127.0.0.1', port, ...(tls && { tls: { ...tls, servername } }), ...(sasl && { sasl }) };
  }

  /** Clients write while `work` runs, and must keep their sessions. */
  async underLoad(work: () => Promise<unknown>): Promise<void> {
    await this.#workload.during(work, await Promise.all(range(5).map((ordinal) => this.endpoint(ordinal))));
  }

  /** Runs `work` under client load, and fails if fewer than `count` servers are running at any time. */
  async keeping(count: number, work: () => Promise<unknown>): Promise<void> {
    let fewest = Infinity;
    const isUp = ({ log }: Pod): boolean => log.lastIndexOf('admin server ready') > log.lastIndexOf('stopping: writes');
    const timer = setInterval(() => (fewest = Math.min(fewest, this.servers.filter(isUp).length)), 50);
    await this.underLoad(work).finally(() => clearInterval(timer));
    expect(fewest, 'the fewest running servers').toBeGreaterThanOrEqual(count);
  }

  /** Kubernetes deletes this pod, but it keeps running and writes succeed. Call it under load. */
  async expectDelayed(pod: Pod): Promise<void> {
    await until(() => pod.isStopped || pod.log.includes('delays its shutdown'));
    await sleep(3000);
    expect(pod.isStopped, `${pod.name} has stopped`).toBe(false);
    await this.#workload.progress();
  }

  async ready(count: number): Promise<void> {
    const states = () => this.servers.map(({ name, isReady }) => `${name} ${isReady}`).sort();
    await eventually(() => expect(states()).toEqual(range(count).map((at) => `${podName(at)} true`)), slowly);
  }

  /** Exactly `count` pods are ready, all vote in one ensemble, and each has every acknowledged write. */
  async verify(count: number, login?: Login): Promise<void> {
    await this.ready(count);
    const endpoints = await Promise.all(range(count).map((ordinal) => this.endpoint(ordinal, login)));
    const expectVoters = async ({ host, port, ...security }: Endpoint): Promise<void> => {
      const client = await connect(`${host}:${port}`, { timeout: 120_000, sessionTimeout: 120_000, ...security });
      const { config } = await client
        .sync('/')
        .then(() => client.getConfig())
        .finally(() => client.close());
      expect(config.match(/^server\.\d+(?==.*participant)/gm)).toEqual(range(count).map((at) => `server.${at + 1}`));
    };
    // Without hooks, the members change a little after the pods.
    for (const endpoint of endpoints) await eventually(() => expectVoters(endpoint), slowly);
    await this.#workload.verify(endpoints);
  }

  /** These empty pods wait for a leader, and every pod is alive but not ready. */
  async expectNoService(...empty: number[]): Promise<void> {
    for (const ordinal of empty) await until(async () => (await this.pod(ordinal)).log.includes('waits for a leader'));
    for (const pod of this.servers) await until(() => pod.passes('livenessProbe'), slowly);
    // Time for an election that must not succeed.
    await sleep(2000);
    for (const pod of this.servers) expect(await pod.passes('readinessProbe'), `${pod.name} is ready`).toBe(false);
  }
}

const logsOf = (pods: readonly Pod[]): string =>
  pods.map(({ name, phase, log }) => `--- ${name} (${phase})\n${log.slice(-4000)}`).join('\n');
