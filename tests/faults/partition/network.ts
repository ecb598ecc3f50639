// The network of the fault test: one network namespace per server, joined by a bridge, all inside a private namespace
// that ends with the test.
//
// A link is cut in one direction by giving the sender a wrong MAC address. Its packets are dropped silently, as in a
// real partition, while the other direction still works.

import { existsSync, readlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { aptInstall } from '../../harness/install.ts';
import { run } from '../../harness/process.ts';
import type { Command } from '../../harness/server.ts';

const goodMac = (id: number) => `02:00:00:00:00:${id.toString(16).padStart(2, '0')}`;
const badMac = '02:00:00:00:ff:ff';
const clientsId = 254;

/** Identifies the network and mount namespaces of this process. */
export const namespaces = (): string[] => ['net', 'mnt'].map((type) => readlinkSync(`/proc/self/ns/${type}`));

/** The arguments of `unshare` for a network and mounts of one's own. Installs the tools; needs root or user namespaces. */
export async function unshare(): Promise<string[]> {
  const packages = { ip: 'iproute2', unshare: 'util-linux' };
  const missing = Object.entries(packages).filter(([command]) => !isInstalled(command));
  if (missing.length > 0) await aptInstall(missing.map(([, name]) => name));
  return [...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']), '--net', '--mount'];
}

const isInstalled = (command: string) =>
  (process.env.PATH ?? '').split(delimiter).some((directory) => existsSync(join(directory, command)));

export class Network {
  /** Server ids, from 1. */
  readonly ids: readonly number[];

  constructor(count: number) {
    this.ids = Array.from({ length: count }, (_, at) => at + 1);
  }

  address(id: number): string {
    return `10.77.0.${id}`;
  }

  /** Runs a command in the namespace of this server. It dies with this process. */
  inside(id: number, [command, args]: Command): Command {
    return ['ip', ['netns', 'exec', `s${id}`, 'setpriv', '--pdeathsig', 'KILL', command, ...args]];
  }

  /** `outer`: the namespaces of the test runner, which must never be changed. */
  async up(outer: readonly string[]): Promise<void> {
    const isPrivate = namespaces().every((own, at) => outer.at(at)?.startsWith(own.slice(0, 5)) && outer[at] !== own);
    if (!isPrivate) throw new Error('refusing to change the network outside of private namespaces');
    // Named namespaces live below /run; this mount keeps them private.
    await run('mount', ['-t', 'tmpfs', 'tmpfs', '/run']);
    await ip('link add br0 type bridge', `link set br0 address ${goodMac(clientsId)} up`, 'link set lo up');
    await ip(`addr add ${this.address(clientsId)}/24 dev br0`);
    for (const id of this.ids) {
      await ip(`netns add s${id}`, `link add v${id} type veth peer name eth0 netns s${id}`);
      await ip(`link set v${id} master br0 up`, `-n s${id} link set eth0 address ${goodMac(id)} up`);
      await ip(`-n s${id} link set lo up`, `-n s${id} addr add ${this.address(id)}/24 dev eth0`);
    }
    await this.heal();
  }

  /** Drops all packets from `from` to `to`, but not the reverse. */
  async cutOneWay(from: number, to: number): Promise<void> {
    await this.route(from, to, badMac);
  }

  async cut(one: number, other: number): Promise<void> {
    await this.cutOneWay(one, other);
    await this.cutOneWay(other, one);
  }

  /** Cuts every link between the two sets of servers. */
  async part(some: readonly number[], others: readonly number[]): Promise<void> {
    for (const one of some) for (const other of others) await this.cut(one, other);
  }

  /** Drops a server's replies from one port. Returns a function that opens the port again. */
  async blockPort(id: number, port: number): Promise<() => Promise<void>> {
    const rule = (verb: string): Promise<void> => ip(`-n s${id} rule ${verb} ipproto tcp sport ${port} blackhole`);
    await rule('add');
    return () => rule('del');
  }

  async heal() {
    for (const from of this.ids) for (const to of this.ids) if (from !== to) await this.route(from, to, goodMac(to));
  }

  route(from: number, to: number, mac: string): Promise<void> {
    return ip(`-n s${from} neigh replace ${this.address(to)} lladdr ${mac} dev eth0 nud permanent`);
  }
}

async function ip(...commands: readonly string[]): Promise<void> {
  for (const command of commands) await run('ip', command.split(' '));
}
