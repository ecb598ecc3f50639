// `corral dev --nodes 3 --persist DIR`: an ensemble on fixed client ports, with its data in DIR/1 to DIR/3.

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { propertyValue, shellQuote } from '@corral/text';
import { makeDirectories, removeFile, writeAtomically } from '../../lib/atomic-file.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { freePortFrom, isFree, portMax } from './playground.ts';
import type { Playground } from './playground.ts';
import { ProcessMember } from './process-member.ts';
import type { MemberLayout } from './process-member.ts';

const adminOffset = 5900;
const pollMs = 400;
const electionMs = 30_000;

interface Options {
  readonly nodes: number;
  readonly basePort: number;
  readonly persist: string;
  readonly consoleMode: string | undefined;
  /** How the user calls `corral`, for advice. */
  readonly commandName: string;
}

export async function startPersistent(options: Options, context: Context): Promise<Playground> {
  await checkPorts(options);
  const layout = await withFreeAdminPorts(layoutOf(options), context);
  await writeConfigs(layout, options);
  const members = layout.map((each) => new ProcessMember(each, context));
  const consoleUrls = await Promise.all(members.map((member) => member.restart()));
  const poll = setInterval(() => members.forEach((member) => void member.poll()), pollMs).unref();
  // Wait for a leader, but continue after the timeout, so that the user can repair and restart a server.
  const deadline = performance.now() + electionMs;
  while (performance.now() < deadline && !context.interrupted().aborted) {
    if (members.every(({ role }) => role === 'stopped'))
      throw new Error('no server of the local ensemble could be started');
    if (members.every(({ role }) => role !== 'looking')) break;
    await sleep(50);
  }
  return {
    connectString: layout.map(({ ports }) => `127.0.0.1:${ports.client}`).join(),
    adminUrls: layout.map(({ ports }) => `http://127.0.0.1:${ports.admin}`),
    consoleUrls,
    members,
    async stop() {
      clearInterval(poll);
      await Promise.all(members.map((member) => member.kill('SIGTERM')));
    },
  };
}

const layoutOf = ({ nodes, basePort, persist }: Options): MemberLayout[] =>
  Array.from({ length: nodes }, (_, at) => {
    const client = basePort + at;
    const ports = { client, quorum: client + 700, election: client + 1700, admin: client + adminOffset };
    return { id: at + 1, dir: resolve(persist, String(at + 1)), ports };
  });

/** An admin port may move, because commands ask the server for it. Programs and stored data know the other ports. */
async function withFreeAdminPorts(layout: readonly MemberLayout[], { stderr }: Context): Promise<MemberLayout[]> {
  let highest = layout.at(-1)!.ports.admin;
  const moved = [];
  for (const member of layout) {
    let { admin } = member.ports;
    if (!(await isFree(admin))) {
      highest = await freePortFrom(highest + 1);
      stderr.write(`Port ${admin} is in use, so server ${member.id} has its console and admin port on ${highest}.\n`);
      admin = highest;
    }
    moved.push({ ...member, ports: { ...member.ports, admin } });
  }
  return moved;
}

async function portsInUse(options: Options): Promise<string[]> {
  const lines = [];
  for (const { id, ports } of layoutOf(options))
    for (const [use, port] of Object.entries(ports))
      if (use !== 'admin' && !(await isFree(port))) lines.push(`port ${port} (${use} port of server ${id}) is in use`);
  return lines;
}

async function checkPorts(options: Options): Promise<void> {
  const { basePort, nodes, persist, commandName } = options;
  const highest = portMax - adminOffset - nodes;
  if (!Number.isInteger(basePort) || basePort < 1 || basePort > highest)
    throw new UsageError(`--base-port: expected a port from 1 to ${highest}`);
  const used = await portsInUse(options);
  if (used.length === 0) return;
  let other = basePort + 1000;
  while (other <= highest && (await portsInUse({ ...options, basePort: other })).length > 0) other += 1000;
  if (other > highest) other = 2181;
  // The ports may belong to a running ensemble, which also holds the data directory.
  const dir = shellQuote(`${persist}/${other}`);
  const advice = 'Stop the program that uses the port, or start an ensemble beside it, with its own data:';
  const command = `  ${commandName} dev --nodes ${nodes} --base-port ${other} --persist ${dir}`;
  throw new Error([...used, advice, command].join('\n'));
}

async function writeConfigs(layout: readonly MemberLayout[], { consoleMode }: Options): Promise<void> {
  // Only a new ensemble is initialized: a server that lost its data must not vote as if it never had any.
  const isNew = layout.every(({ dir }) => !existsSync(join(dir, 'version-2')));
  const servers = layout.map(
    ({ id, ports }) => `server.${id}=127.0.0.1:${ports.quorum}:${ports.election}:participant;127.0.0.1:${ports.client}`,
  );
  const consoles = layout.map(({ id, ports }) => `${id}=http://127.0.0.1:${ports.admin}`).join();
  const timing = ['tickTime=1000', 'initLimit=10', 'syncLimit=5'];
  for (const { id, dir, ports } of layout) {
    const admin = ['admin.serverAddress=127.0.0.1', `admin.serverPort=${ports.admin}`, `console.members=${consoles}`];
    if (consoleMode !== undefined) admin.push(`console.mode=${consoleMode}`);
    await makeDirectories(dir);
    await writeAtomically(join(dir, 'myid'), `${id}\n`);
    await writeAtomically(
      join(dir, 'zoo.cfg'),
      [`dataDir=${propertyValue(dir)}`, ...timing, ...admin, ...servers, ''].join('\n'),
    );
    if (isNew) await writeAtomically(join(dir, 'initialize'), '');
    else await removeFile(join(dir, 'initialize'));
  }
}
