// The commands of docs/guide/operate/image.md on a real Docker engine.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { open } from '../../../browser/fixtures.ts';
import type { Tab } from '../../../browser/tab.ts';
import { step } from '../../../harness/fixtures.ts';
import { asset, root } from '../../../harness/places.ts';
import { run } from '../../../harness/process.ts';
import { until } from '../../../harness/wait.ts';
import { Wire, body, fourLetter, op } from '../../../harness/wire/wire.ts';
import { read } from '../../npm/project.ts';
import { executable, removeScratch, scratch } from '../../one-file/build.ts';
import { ContainerHost } from './host.ts';
import { Writer } from './writer.ts';

const guide = read(root, 'docs/guide/operate/image.md').replaceAll('\\\n', '');
const clientPorts = [2181, 2182, 2183];
const slowly = { timeoutMs: 900_000, intervalMs: 2000 };
const badArguments = -8;
const mebibyte = 1 << 20;

let host: ContainerHost;

afterAll(removeScratch);
beforeAll(async () => {
  // The first stage needs a base image and npm's registry, so this machine supplies its result.
  const cwd = scratch();
  await run('sh', [asset('deploy/image-root.sh'), await executable(), join(cwd, 'image')]);
  await run('tar', ['-cf', 'built.tar', 'image'], { cwd });
  const [lastStage] = /^FROM scratch[^]*/m.exec(read(root, 'deploy/Dockerfile'))!;
  writeFileSync(join(cwd, 'Dockerfile'), `FROM localhost/built AS build\n${lastStage}`);
  const files = {
    'built.tar': join(cwd, 'built.tar'),
    Dockerfile: join(cwd, 'Dockerfile'),
    'compose.yaml': asset('deploy/compose.yaml'),
  };
  host = await ContainerHost.start(files, [...clientPorts, 8080, 8081, 8082, 8083]);
  expect(await host.shell('ip route show default')).toBe('');
  await host.shell(`mkdir -p /clone/deploy; cp /srv/Dockerfile /srv/compose.yaml /clone/deploy
    systemctl start docker`);
  await host.shell('docker import /srv/built.tar localhost/built');
  // BuildKit is the default from Docker 23 on.
  await shell(`DOCKER_BUILDKIT=1 ${documented('docker build')}`);
  return () => host.kill();
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') {
    await shell('cat terminal || true');
    await host.printLogs();
  }
  await shell('docker ps -aq | xargs -r docker rm -f; docker volume prune -f');
});

test('`docker run` prints a link to a console that edits nodes, and the next container has the data', async () => {
  await startInTerminal(documented('docker run --rm'));
  await modeOf(2181);
  await shell(documented('docker exec zoo corral create'));
  const link = await linkTo(8080);
  expect(await shell(documented('docker logs'))).toContain(link.hash);
  const tab = await openLink(link, 'tree?path=/hello');
  await tab.sees('world', 'pre');
  await tab.button('Edit').click();
  await tab.edit('edited');
  await tab.save();
  await tab.sees('edited', 'pre');
  await tab.screenshot('docker');
  await tab.page.close();

  expect((await fetch(`${link.origin}/commands/stat`)).status).toBe(401);
  await shell(documented('docker exec zoo corral cons'));
  await until(async () => (await inspect('{{.State.Health.Status}}')) === 'healthy', { ...slowly, intervalMs: 10_000 });
  await shell('docker stop zoo');
  expect(await exitCode()).toBe(0);

  await startInTerminal(documented('docker run --rm'));
  expect((await linkTo(8080)).hash).not.toBe(link.hash);
  const wire = await connect(2181);
  expect(String((await wire.call(op.getData, body.pathWatch('/hello'))).bytes())).toBe('edited');
});

test('Compose keeps a session and its writes through a killed leader, and through `down` and `up`', async () => {
  const up = documented('docker compose');
  const compose = (words: string): Promise<string> => shell(up.replace(/up$/, words));
  await startInTerminal(up);
  await leaderOfAll();
  const writer = new Writer(clientPorts.map((port) => host.outside(port)));
  await writer.advances();

  await step('the link of each member opens its console', async () => {
    for (const port of [8081, 8082, 8083]) {
      const tab = await openLink(await linkTo(port), 'tree?path=/writes/0');
      await tab.sees('/writes/0', 'pre');
      await tab.page.close();
    }
  });

  await step('the leader is killed, and returns as a follower', async () => {
    const leader = await leaderOfAll();
    await compose(`kill ${leader}`);
    await writer.advances();
    await compose(`start ${leader}`);
    expect(await leaderOfAll()).not.toBe(leader);
  });

  await step('all containers are re-created', async () => {
    await compose('down');
    // Its code says nothing about the members: the attached `up` of Compose 2.40 can crash when they are removed.
    await exitCode();
    expect(await shell('docker ps -aq')).toBe('');
    await startInTerminal(up);
    await writer.advances();
  });

  await leaderOfAll();
  console.log(`${await writer.stop()} writes were acknowledged`);
  for (const port of clientPorts) expect(await writer.lostAt(await connect(port))).toEqual([]);
});

test('with --memory, a leak meets the limit of the tree, and the server goes on', async () => {
  await startInTerminal(documented('docker run --rm').replace('--rm', '--memory 256m'));
  const wire = await connect(2181);
  const data = Buffer.alloc(mebibyte / 4, 1);
  const create = async (index: number): Promise<number> =>
    (await wire.request(op.create, body.create(`/leak${index}`, data))).err;
  let count = 0;
  while ((await create(count)) === 0) count += 1;
  expect(await create(count)).toBe(badArguments);
  // The tree gets an eighth of so little memory.
  expect(count * data.length).toBeGreaterThan(24 * mebibyte);
  expect(count * data.length).toBeLessThanOrEqual(32 * mebibyte);
  await printed(/treeBytesMax/);
  // The command shares the container's memory with the full server.
  await shell('docker exec zoo corral rm /leak0');
  expect(await create(count)).toBe(0);
  await shell('docker stop zoo');
  expect(await exitCode()).toBe(0);
  expect(await inspect('{{.State.OOMKilled}}')).toBe('false');
});

test("a host directory of root and a missing /datalog are named, and the guide's remedies work", async () => {
  // Docker 20.10 takes only absolute paths.
  const onlyData = documented('docker run --rm')
    .replace('--rm', '')
    .replace('-v data:/data -v datalog:/datalog', '-v /clone/zoo1/data:/data');
  await startInTerminal(onlyData);
  expect(await exitCode()).toBe(1);
  expect(await shell('cat terminal')).toContain('chown -R 1000');

  await shell(`docker rm -v zoo; ${documented('mkdir')}; ${documented('sudo chown')}`);
  await startInTerminal(onlyData);
  await (await connect(2181)).call(op.create, body.create('/kept', null));
  const volume = await inspect('{{range .Mounts}}{{if eq .Destination "/datalog"}}{{.Name}}{{end}}{{end}}');
  await shell('docker stop zoo; docker rm zoo');
  expect(await exitCode()).toBe(0);

  await startInTerminal(onlyData);
  expect(await exitCode()).toBe(1);
  expect(await shell('cat terminal; docker rm zoo')).toMatch(/\/datalog.*may not be mounted/);
  expect(await shell(documented('docker volume ls'))).toContain(volume);
  await startInTerminal(onlyData.replace('-v', `-v ${volume}:/datalog -v`));
  expect((await (await connect(2181)).request(op.exists, body.pathWatch('/kept'))).err).toBe(0);
});

/** The guide's first command that starts with these words. */
function documented(words: string): string {
  const command = guide.split(/[`\n]/).find((text) => text.startsWith(words));
  if (command === undefined) throw new Error(`the guide has no command that starts with "${words}"`);
  return command;
}

const shell = (script: string): Promise<string> => host.shell(`cd /clone; ${script}`);
const inspect = async (template: string): Promise<string> =>
  (await shell(`docker inspect -f '${template}' zoo`)).trim();

/** Starts a command that stays in the foreground. Its output and its exit code go to a new file. */
async function startInTerminal(command: string): Promise<void> {
  await shell(`rm -f terminal; touch terminal; (set +e; ${command}; echo "exit code $?") > terminal 2>&1 &`);
}

const printed = (pattern: RegExp): Promise<string> =>
  until(async () => pattern.exec(await shell('cat terminal'))?.[0], { ...slowly, what: String(pattern) });
const exitCode = async (): Promise<number> => Number(await printed(/(?<=exit code )\d+$/m));

/** The printed link, with the port that leads there from this machine. */
async function linkTo(port: number): Promise<URL> {
  const link = new URL(await printed(new RegExp(`(?<=Open the console at )http://127.0.0.1:${port}/\\S+`)));
  link.port = String(host.outside(port));
  return link;
}

function openLink(link: URL, view: string): Promise<Tab> {
  const prepare = async (tab: Tab): Promise<void> => {
    await tab.page.goto(link.href);
    await tab.settled();
  };
  return open(view, { at: link.origin + link.pathname, prepare });
}

/** Waits until the server behind a published port serves. */
function modeOf(port: number): Promise<string> {
  const ask = (): Promise<string> => fourLetter(host.outside(port), 'srvr').catch(() => '');
  return until(async () => /^Mode: (\w+)/m.exec(await ask())?.[1], { ...slowly, what: `a server on port ${port}` });
}

async function connect(port: number): Promise<Wire> {
  await modeOf(port);
  return Wire.open(host.outside(port), { timeout: 40_000 });
}

/** Waits until all three members serve, and returns the leader's service. */
function leaderOfAll(): Promise<string> {
  return until(async () => {
    const modes: string[] = [];
    for (const port of clientPorts) modes.push(await modeOf(port));
    return modes.toSorted().join() === 'follower,follower,leader' && `zoo${modes.indexOf('leader') + 1}`;
  }, slowly);
}
