// The guide's `docker run` and the Compose file, with the console in Chromium, and the usual mistakes with volumes.

import { chmodSync, chownSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { open } from '../../browser/fixtures.ts';
import type { Tab } from '../../browser/tab.ts';
import { root } from '../../harness/places.ts';
import { until } from '../../harness/wait.ts';
import { read } from '../npm/project.ts';
import { executable, removeScratch, version } from '../one-file/build.ts';
import { buildLastStage, engineOf, newBuildah } from './buildah.ts';
import type { Container, Engine } from './container.ts';

interface Service {
  readonly image: string;
  readonly command: string;
  readonly environment?: Record<string, string>;
  readonly ports: readonly string[];
  readonly volumes: readonly string[];
}

const image = `corral:${version}`;
let engine: Engine;

afterAll(removeScratch);
beforeAll(async () => {
  const buildah = await newBuildah();
  await buildLastStage(buildah, await executable(), image);
  engine = await engineOf(buildah, image);
  await engine.up();
  return () => engine.down();
});
afterEach(() => engine.removeContainers());

/** Starts a documented container, with a free port in place of its published admin port. */
async function startService(service: Service, host: number): Promise<Container> {
  expect(service.image).toBe(image);
  expect(service.ports.filter((port) => !port.startsWith('127.0.0.1:'))).toEqual([]);
  expect(service.volumes.map((volume) => volume.split(':')[1])).toEqual(['/data', '/datalog']);
  const [, documented] = service.ports.find((port) => port.endsWith(':8080'))!.split(':');
  expect(service.command).toContain(`--console-link ${documented}`);
  const args = service.command.replace(documented, String(await engine.publish(host, 8080))).split(' ');
  return engine.create({ host, args, env: service.environment ?? {} }).start();
}

async function openLink(container: Container, view: string): Promise<Tab> {
  await container.corral('health', '--wait', '2m');
  const link = await until(() => container.log.match(/(?<=^Open the console at )\S+/gm)?.at(-1));
  const prepare = async (tab: Tab): Promise<void> => {
    await tab.page.goto(link);
    await tab.settled();
  };
  return open(view, { at: link.split('#')[0], prepare });
}

test('the link of `docker run` opens a console that edits nodes, until the next start', async () => {
  const [, options, name, command] = /^docker run (.*)\\\n +(\S+) (.*)/m.exec(
    read(root, 'docs/guide/operate/image.md'),
  )!;
  const ports = options.match(/(?<=-p )\S+/g)!;
  const server = await startService({ image: name, command, ports, volumes: options.match(/(?<=-v )\S+/g)! }, 1);
  const tab = await openLink(server, 'tree');
  await server.corral('create', '/hello', 'world');
  await tab.sees('hello', '[role=tree]');
  await tab.visit('tree?path=/hello');
  await tab.button('Edit').click();
  await tab.edit('edited');
  await tab.save();
  await tab.sees('edited', 'pre');
  expect(await server.corral('get', '/hello')).toContain('edited');
  await tab.screenshot('container');

  const [oldLink] = /\S+#token=\S+/.exec(server.log)!;
  await tab.page.goto('about:blank');
  await server.stop();
  await server.start().corral('health', '--wait', '2m');
  tab.expect(/status of 401/);
  await tab.page.goto(oldLink);
  await tab.sees(/open the link that this server printed/i);
  await tab.screenshot('container-old-link');
  await (await openLink(server, 'tree?path=/hello')).sees('edited', 'pre');
  for (const page of tab.page.context().pages()) await page.close();
});

test('the consoles of the three members of Compose stay open in one browser', async () => {
  const { services } = parse(read(root, 'deploy/compose.yaml'), { merge: true }) as {
    services: Record<string, Service>;
  };
  const members = await Promise.all([1, 2, 3].map((host) => startService(services[`zoo${host}`], host)));
  const tabs: Tab[] = [];
  for (const member of members) tabs.push(await openLink(member, ''));
  await members[0].corral('create', '/shared', 'on all three');
  for (const tab of tabs) {
    await tab.visit('tree?path=/shared');
    await tab.sees('on all three', 'pre');
    await tab.page.close();
  }
});

test('without the option, a published console is closed, and says how to open it', async () => {
  await engine.create().start().corral('health', '--wait', '2m');
  const answer = await fetch(`http://127.0.0.1:${await engine.publish(1, 8080)}/ui/`);
  expect(answer.status).toBe(403);
  expect(await answer.text()).toContain('--console-link');
});

test('a container that was re-created without /datalog names the volume', async () => {
  const server = engine.create().start();
  await server.corral('health', '--wait', '2m');
  await server.corral('create', '/hello');
  await server.stop();
  rmSync(join(server.outside('/datalog'), 'version-2'), { recursive: true });
  expect(await server.exec(['corral', 'server'])).toEqual({
    code: 1,
    output: expect.stringMatching(/\/datalog.*may not be mounted/),
  });
});

test.each(['/data', '/datalog'])('a host directory of root at %s is named with its fix', async (path) => {
  const server = engine.create();
  chownSync(server.outside(path), 0, 0);
  chmodSync(server.outside(path), 0o755);
  expect(await server.exec(['corral', 'server'])).toEqual({
    code: 1,
    output: expect.stringMatching(`${path}/.*chown -R 1000`),
  });
});
