// No value passes an ACL, and no name a closed parent. Strangers seek the secrets through everything that the product's
// own tables list. A control with the right login makes the same attempts, so each is known to run, and to be able to fail.

import { chmodSync, chownSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { commands as serverCommands, privileged } from '@corral/admin';
import { apiBase, routes as apiRoutes, topics as apiTopics } from '@corral/api';
import { exitCodes } from '@corral/cli';
import { protobufContentType, wordNames } from '@corral/member';
import type { Command } from 'commander';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { makeProgram } from '../../../packages/cli/src/run.ts';
import { buildAdminApp, buildMetricsApp } from '../../../packages/admin/src/commands/admin-server.ts';
import { fakeStatus } from '../../../packages/member/src/status/testing/fake-status.ts';
import { suiteDir } from '../../harness/scoped.ts';
import { isFull } from '../../harness/tier.ts';
import { commands } from './command-rows.ts';
import { nobody, startOtherUser } from './other-user.ts';
import type { OtherUser } from './other-user.ts';
import { adminCommands, pages, routes, topics, words } from './port-rows.ts';
import { perform, stopConsoles } from './probes.ts';
import type { Outcome, Probe } from './probes.ts';
import { attemptsIn } from './rows.ts';
import type { Attempt, Table } from './rows.ts';
import { Scene, logins, protections, trustedAddress } from './scene.ts';
import { secrets, secretsIn } from './secrets.ts';
import type { Secret } from './secrets.ts';

const leavesOf = (command: Command): string[] =>
  command.commands.flatMap((child) =>
    child.commands.length === 0 ? child.name() : leavesOf(child).map((name) => `${child.name()} ${name}`),
  );

async function ownRoutes(): Promise<string[]> {
  const apps = [await buildAdminApp(fakeStatus()), await buildMetricsApp(fakeStatus())];
  const urls = apps.flatMap((app) => {
    const parents: string[] = [];
    return [...app.printRoutes({ commonPrefix: false }).matchAll(/^(.*)── (\S+)/gm)].map(([, indent, part]) => {
      parents.splice((indent.length - 1) / 4, Infinity, part);
      return parents.join('');
    });
  });
  return [...new Set(urls)];
}

test('every word, route, topic and command has a row', async () => {
  const program = await makeProgram([], { env: {}, stdout: {}, stderr: {} } as never);
  const tables: [Table, readonly string[]][] = [
    [words, wordNames],
    [pages, await ownRoutes()],
    [adminCommands, [...serverCommands, ...privileged].map(({ name }) => name)],
    [routes, Object.keys(apiRoutes)],
    [topics, Object.keys(apiTopics)],
    [commands, leavesOf(program)],
  ];
  for (const [table, names] of tables) expect.soft(Object.keys(table).sort()).toEqual(names.toSorted());
});

test('a secret is recognized in each of its encodings, at any offset', () => {
  for (const padding of ['', '?', '??']) {
    const data = Buffer.from(`${padding}${secrets.former}>>>`);
    const outputs = [data.toString('base64'), data.toString('hex'), `file\n${gzipSync(data).toString('latin1')}\nnext`];
    for (const output of outputs) expect(secretsIn(output)).toEqual(['former']);
  }
});

interface Caller {
  readonly name: string;
  readonly isControl?: true;
  readonly from: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly perform: (probe: Probe) => Promise<Outcome>;
}

/** How one kind of attempt is sent, and how its outcome reads. */
interface Way {
  readonly probeOf: (name: string, attempt: Attempt) => Probe;
  readonly succeeded: (outcome: Outcome) => boolean;
  readonly wasDenied: (outcome: Outcome) => boolean;
}

const http = {
  succeeded: ({ status, output }: Outcome) => status < 300 && !/^ {2}"error" : "/m.test(output),
  wasDenied: ({ status }: Outcome) => status === 401 || status === 403,
};

const dir = suiteDir();
let otherUser: OtherUser;

beforeAll(async () => {
  chmodSync(dir, 0o755);
  otherUser = await startOtherUser(dir);
});
afterAll(() => otherUser.stop());

const local: Caller = { name: 'another local user', from: '127.0.0.1', perform: (probe) => otherUser.perform(probe) };
/** Istio's sidecar connects from this address, so a server takes it for another machine. */
const remote: Caller = { name: 'a remote caller', from: '127.0.0.6', perform };
const operator: Caller = {
  ...remote,
  name: 'a remote administrator of the console',
  headers: { authorization: `digest ${logins.operator}`, 'x-forwarded-proto': 'https' },
};
const control: Caller = {
  name: 'the control',
  isControl: true,
  from: trustedAddress,
  headers: { authorization: `digest ${logins.superuser}` },
  perform,
};

describe.each(protections)('secrets under %s', (protection) => {
  const costly = test.runIf(isFull || protection === 'ACLs');
  let scene: Scene;
  beforeAll(async () => void (scene = await Scene.start(protection)));
  afterAll(async () => {
    await stopConsoles();
    await scene.close();
  });

  function homeOf(caller: Caller): string {
    const home = join(dir, `${protection} ${caller.name}`.replaceAll(' ', '-'));
    mkdirSync(home, { recursive: true });
    if (caller === local) chownSync(home, nobody, nobody);
    return home;
  }

  /** Returns what went wrong, so that one run shows all of it. */
  async function seek(table: Table, caller: Caller, way: Way, isAbsent?: (outcome: Outcome) => boolean) {
    const faults: string[] = [];
    for (const [name, row] of Object.entries(table))
      for (const attempt of attemptsIn(row)) {
        if (attempt.shows?.length) await scene.stir();
        const probe = { ...way.probeOf(name, scene.filled(attempt, homeOf(caller))), until: attempt.until };
        const running = caller.perform(probe);
        const outcome = await (attempt.until === undefined ? running : scene.stirring(running));
        const hasRun =
          (attempt.refused?.test(outcome.output) ?? way.succeeded(outcome)) || isAbsent?.(outcome) === true;
        const found = secretsIn(outcome.output);
        const [fault, wrong]: [string, readonly Secret[]] = caller.isControl
          ? ['misses', isAbsent?.(outcome) === true ? [] : (attempt.shows ?? []).filter((one) => !found.includes(one))]
          : ['reveals', found.filter((one) => scene.hides(one))];
        const said = `${caller.name}: ${name} ${attempt.text}`;
        const answer = `${outcome.status} ${outcome.output.replaceAll(/\s+/g, ' ').slice(0, 300)}`;
        if (wrong.length > 0) faults.push(`${said} ${fault} ${wrong.join()}: ${answer}`);
        else if (
          !hasRun &&
          (caller.isControl === true ||
            !(way.wasDenied(outcome) || way.succeeded(outcome) || attempt.forStrangers?.test(outcome.output) === true))
        )
          faults.push(`${said} did not run: ${answer}`);
      }
    return faults;
  }

  async function seekAsAll(table: Table, wayOf: (caller: Caller) => Way, strangers = [remote, operator, local]) {
    const faults: string[] = [];
    for (const caller of [...strangers, control]) faults.push(...(await seek(table, caller, wayOf(caller))));
    expect(faults).toEqual([]);
  }

  function request(url: string, method: string, { from, headers }: Caller, { body }: Attempt): Probe {
    const type = typeof body === 'string' ? 'application/octet-stream' : 'application/json';
    const sent = { ...headers, ...(body !== undefined && { 'content-type': type }) };
    return { kind: 'http', url, method, from, headers: sent, body: body === undefined ? body : JSON.stringify(body) };
  }

  const apiAt = (origin: string, caller: Caller): Way => ({
    ...http,
    probeOf(name, attempt) {
      const [method, path] = name.split(' ');
      const target = path.includes('{') ? path.replace(/\{\w+\}/, attempt.text) : path + attempt.text;
      return request(`${origin}${apiBase}${target}`, method, caller, attempt);
    },
  });

  test('no four-letter word has them', () =>
    seekAsAll(
      words,
      ({ from }) => ({
        probeOf: (name, { text }) => ({ kind: 'word', port: scene.server.port, from, word: name + text }),
        succeeded: ({ output }) => !output.includes('is not executed'),
        wasDenied: ({ output }) => output.includes('not in the whitelist'),
      }),
      [remote, local],
    ));

  test.each(['text/plain', protobufContentType])('no metric or probe has them in %s', async (accept) => {
    const at = (port: number) => (caller: Caller) => ({
      ...http,
      probeOf: (name: string, attempt: Attempt) =>
        request(`http://127.0.0.1:${port}${name}${attempt.text}`, 'GET', { ...caller, headers: { accept } }, attempt),
    });
    await seekAsAll(pages, at(scene.server.adminPort), [remote, local]);
    await seekAsAll({ '/metrics': pages['/metrics'] }, at(scene.metricsPort), [remote, local]);
  });

  test('no admin command has them', () => {
    const methodOf = (name: string): string =>
      privileged.find((row) => row.name === name)?.method ??
      (serverCommands.find((row) => row.name === name)!.guard === 'changes' ? 'POST' : 'GET');
    return seekAsAll(adminCommands, (caller) => ({
      ...http,
      probeOf(name, attempt) {
        const url = `http://127.0.0.1:${scene.server.adminPort}/commands/${name}${attempt.text}`;
        return request(url, methodOf(name), { headers: { authorization: 'ip' }, ...caller }, attempt);
      },
    }));
  });

  costly('no route of the API has them', () =>
    seekAsAll(routes, (caller) => apiAt(`http://127.0.0.1:${scene.server.adminPort}`, caller)),
  );

  costly('no route of corral console has them, even if its user can read the data files', async () => {
    const faults: string[] = [];
    const withoutLogin = { ...control, name: "the server's user without a login", isControl: undefined };
    for (const user of [local, withoutLogin as Caller, control]) {
      const login = user.isControl ? ['--auth', `digest:${logins.owner}`] : [];
      const args = ['console', '--write', '--port', '0', '-s', scene.server.connectString, ...login];
      const [origin, token] = (await user.perform({ kind: 'console', args, dir: homeOf(user) })).output.split(
        '/ui/#token=',
      );
      const holder = { ...user, from: '127.0.0.1', headers: { authorization: `Bearer ${token}` } };
      const isAbsent = ({ output }: Outcome): boolean =>
        /"Unimplemented"|use a Corral server's own console/.test(output);
      faults.push(...(await seek(routes, holder, apiAt(origin, holder), isAbsent)));
      if (user.isControl) faults.push(...(await seek(routes, local, apiAt(origin, local))));
    }
    expect(faults).toEqual([]);
  });

  costly('no command has them', () =>
    seekAsAll(
      commands,
      (caller) => ({
        probeOf: (name, { text, body }) => ({
          kind: 'command',
          args: [...name.split(' '), ...text.split(' ').filter(Boolean)],
          env: {
            CORRAL_SERVER: scene.server.connectString,
            ...(caller.isControl && { CORRAL_AUTH: `digest:${logins.superuser}` }),
          },
          dir: homeOf(caller),
          stdin: (body as string | undefined) ?? '',
        }),
        succeeded: ({ status }) => status === exitCodes.ok,
        wasDenied: ({ status, output }) => status === exitCodes.auth || /permission|not allowed|NoAuth/i.test(output),
      }),
      [local],
    ),
  );
});
