// A server without a whitelist, whose tree holds the secrets.
//
//   /open              anyone may read and write it
//   /app/key           a closed node whose name is known; /app/late was open, and /app/gone is deleted
//   /vault/…           a closed subtree: `key` is a name that the strangers guess, and the others are secret
//   /NAMESPACE         a top-level node with a quota

import { createHash } from 'node:crypto';
import { chmodSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { formatSessionId, formatZxid } from '@corral/protocol';
import { freePorts } from '../../harness/ports.ts';
import { Server } from '../../harness/server.ts';
import { runLine } from '../cli/corral.ts';
import type { Attempt } from './rows.ts';
import { secrets } from './secrets.ts';
import type { Secret } from './secrets.ts';

export const protections = ['ACLs', 'ACLs and a closed root', 'access rules'] as const;
type Protection = (typeof protections)[number];

export const logins = { superuser: 'super:s3cond', owner: 'alice:w0nder', operator: 'bob:bu1lder' };
/** The secrets are open to this address too, because a word or a scrape has no login. */
export const trustedAddress = '127.0.0.7';

const digestOf = (login: string): string =>
  `${login.split(':')[0]}:${createHash('sha1').update(login).digest('base64')}`;

const anyone = (perms: number) => ({ scheme: 'world', id: 'anyone', perms });
const owners = [
  { scheme: 'digest', id: digestOf(logins.owner), perms: 31 },
  { scheme: 'ip', id: trustedAddress, perms: 31 },
];

export class Scene {
  readonly server: Server;
  readonly metricsPort: number;
  /** The values of the placeholders in the rows. */
  readonly #facts: Record<string, string> = {};
  readonly #protection: Protection;
  readonly #owner: Client;

  private constructor(server: Server, metricsPort: number, protection: Protection, owner: Client) {
    this.server = server;
    this.metricsPort = metricsPort;
    this.#protection = protection;
    this.#owner = owner;
  }

  static async start(protection: Protection): Promise<Scene> {
    const [metricsPort] = await freePorts(1);
    const server = await Server.start({
      settings: {
        '4lw.commands.whitelist': undefined,
        'DigestAuthenticationProvider.superDigest': digestOf(logins.superuser),
        'console.mode': 'write',
        'console.users': `admin digest:${digestOf(logins.operator)}`,
        'audit.enable': true,
        'admin.rateLimiterIntervalInMS': 0,
        'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
        'metricsProvider.httpHost': '127.0.0.1',
        'metricsProvider.httpPort': metricsPort,
      },
    });
    // Only the modes that the server gives its files are to protect them.
    chmodSync(server.dir, 0o755);
    const scene = new Scene(
      server,
      metricsPort,
      protection,
      await connect(`zk://${logins.owner}@${server.connectString}`),
    );
    await scene.#protect();
    await scene.#fill();
    return scene;
  }

  /** With access rules, all ACLs are open. */
  get #closed() {
    return { acl: this.#protection === 'access rules' ? [anyone(31)] : owners };
  }

  async #corral(...args: string[]): Promise<void> {
    const env = { CORRAL_SERVER: this.server.connectString, CORRAL_CONFIG: join(this.server.dir, 'none.json') };
    const { code, err } = await runLine([...args, '--auth', `digest:${logins.superuser}`], {}, env);
    if (code !== 0) throw new Error(`corral ${args.join(' ')}: ${err}`);
  }

  async #protect(): Promise<void> {
    if (this.#protection === 'ACLs and a closed root') await this.#owner.setAcl('/', owners);
    if (this.#protection !== 'access rules') return;
    for (const who of [`digest:${digestOf(logins.owner)}`, `ip:${trustedAddress}`])
      await this.#corral('access', 'bind', 'owners', who, '--force');
    await this.#corral('access', 'grant', 'owners', 'cdrwa', '/');
    await this.#corral('access', 'bind', 'others', 'world');
    await this.#corral('access', 'grant', 'others', 'cdrwa', '/open');
    await this.#corral('access', 'enable');
  }

  async #fill(): Promise<void> {
    const [zk, closed, { value, former, name, namespace }] = [this.#owner, this.#closed, secrets];
    await zk.create('/open', '');
    await zk.create('/app', '', { acl: this.#protection === 'access rules' ? closed.acl : [anyone(1), ...owners] });
    for (const path of ['/vault', '/vault/spare', `/${namespace}`]) await zk.create(path, '', closed);
    await this.#corral('quota', 'set', `/${namespace}`, '--nodes', '9');
    const changed = ['/app/key', '/vault/key', `/vault/${name}`];
    for (const path of [...changed, '/app/gone', `/vault/${name}-gone`]) await zk.create(path, former, closed);
    // Its own ACL is open, so only its parent hides it.
    await zk.create(`/vault/${name}-open`, '');
    await zk.create(`/${namespace}-open`, '');
    await zk.create('/app/late', former);
    await zk.setAcl('/app/late', closed.acl);
    this.#facts['before'] = formatZxid(Number(zk.lastZxid));
    await this.#corral(
      'snapshot',
      'save',
      join(this.server.dir, 'saved'),
      '--admin',
      `127.0.0.1:${this.server.adminPort}`,
    );
    for (const path of [...changed, '/app/late']) await zk.set(path, value);
    this.#facts['write'] = formatZxid(Number(zk.lastZxid));
    for (const path of ['/app/gone', `/vault/${name}-gone`]) await zk.delete(path);
    await zk.create(`/vault/${name}-live`, value, { ...closed, mode: 'ephemeral' });
    await zk.get(`/vault/${name}-open`, { watch: () => undefined });
    const ending = await connect(`zk://${logins.owner}@${this.server.connectString}`);
    await ending.create(`/vault/${name}-lost`, former, { ...closed, mode: 'ephemeral' });
    Object.assign(this.#facts, { live: formatSessionId(zk.session!.id), ended: formatSessionId(ending.session!.id) });
    await this.#corral('session', 'end', this.#facts['ended'], '--yes');
    await ending.close();
    await this.#corral('backup', 'run', join(this.server.dir, 'backup'));
    await this.#corral('export', '/open', '-f', join(this.server.dir, 'export.json'));
    this.#nameFiles();
  }

  #nameFiles(): void {
    const { dataDir, dir } = this.server;
    const names = readdirSync(join(dataDir, 'version-2')).sort();
    const [log, snapshot] = [/^log\.\w+$/, /^snapshot\.\w+$/].map((form) => names.findLast((one) => form.test(one))!);
    Object.assign(this.#facts, {
      dataDir,
      log,
      snapshot,
      files: join(dataDir, 'version-2'),
      saved: join(dir, 'saved'),
    });
    Object.assign(this.#facts, {
      backup: join(dir, 'backup'),
      config: join(dir, 'zoo.cfg'),
      admin: `127.0.0.1:${this.server.adminPort}`,
    });
    this.#facts['export'] = readFileSync(join(dir, 'export.json'), 'utf8');
    this.#facts['snapshotZxid'] = `0x${snapshot.split('.')[1]}`;
  }

  hides(secret: Secret): boolean {
    return secret !== 'namespace' || this.#protection !== 'ACLs';
  }

  /** Replaces the placeholders. */
  filled(attempt: Attempt, dir: string): Attempt {
    const fill = (text: string): string =>
      text.replace(/\$(\w+)/g, (_, name: string) => ({ dir, ...this.#facts })[name]!);
    const body: unknown =
      attempt.body &&
      JSON.parse(JSON.stringify(attempt.body), (_, part: unknown) => (typeof part === 'string' ? fill(part) : part));
    return { ...attempt, text: fill(attempt.text), body };
  }

  /** Uses the secrets, so that streams and reports of the load have them. Then writes to /open, which everyone sees. */
  async stir(): Promise<void> {
    const [zk, { value, name, namespace }] = [this.#owner, secrets];
    await Promise.all([
      ...['/app/key', `/vault/${name}`, `/${namespace}`].flatMap((path) => [zk.set(path, value), zk.get(path)]),
      zk.create(`/vault/${name}-brief`, value, this.#closed),
      zk.delete(`/vault/${name}-brief`),
      zk.set('/open', ''),
    ]);
  }

  async stirring<T>(work: Promise<T>): Promise<T> {
    const done = work.then(() => true).catch(() => true);
    do await this.stir();
    while (!(await Promise.race([done, sleep(200, false)])));
    return work;
  }

  async close(): Promise<void> {
    await this.#owner.close();
    await this.server.close();
  }
}
