// Schemathesis reads the server's OpenAPI document, sends valid and invalid requests, and checks every response against it.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { apiBase, routes } from '@corral/api';
import type { Route } from '@corral/api';
import { expect, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { pipInstall } from '../../harness/install.ts';
import { asset } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import type { Server } from '../../harness/server.ts';
import { isFull, seed, sized } from '../../harness/tier.ts';
import { eventually } from '../../harness/wait.ts';

const skippedChecks = {
  positive_data_acceptance: 'a schema cannot say which cursors, paths and regular expressions are valid',
  ignored_auth: 'callers on this machine need no login',
};

// An event stream has no end. A login or a changed setting could shut the fuzzer out, so those routes run apart.
const all = Object.values<Route>(routes).filter(({ response }) => response !== 'text/event-stream');
const runsApart = ({ id, needs }: Route): boolean => needs === 'administer' || id === 'login' || id === 'logout';
const groups = {
  'nodes and views': all.filter((route) => !runsApart(route)),
  'changes of the server': all.filter(({ needs }) => needs === 'administer'),
  logins: all.filter((route) => runsApart(route) && route.needs !== 'administer'),
};

const originOf = ({ adminPort }: Server) => `http://127.0.0.1:${adminPort}`;

async function ask(server: Server, path: string, body?: object): Promise<Record<string, unknown>> {
  const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const answer = await eventually(() => fetch(originOf(server) + apiBase + path, post));
  expect(answer.ok, `${path}: ${answer.status}`).toBe(true);
  return (await answer.json()) as Record<string, unknown>;
}

const token = 'a-token-for-the-fuzzer';

async function fuzz(server: Server, group: readonly Route[]): Promise<void> {
  const flags = {
    url: originOf(server),
    seed,
    'max-examples': sized('FUZZ_EXAMPLES', { ci: 3, full: 20 }),
    phases: isFull ? 'examples,coverage,fuzzing' : 'examples,fuzzing',
    checks: 'all',
    'exclude-checks': Object.keys(skippedChecks).join(),
    'include-operation-id-regex': `^(${group.map(({ id }) => id).join('|')})$`,
    'generation-database': 'none',
    'generation-with-security-parameters': 'false',
    'suppress-health-check': 'all',
    'request-timeout': '120',
    warnings: 'off',
    ...(group === groups['changes of the server'] && { header: `Authorization: Bearer ${token}` }),
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  // Schemathesis reads this file from its directory. Node's HTTP parser answers 431, which is a refusal too.
  const refusals = '[checks.negative_data_rejection]\nexpected-statuses = ["4xx"]\n';
  writeFileSync(join(server.dir, 'schemathesis.toml'), refusals);
  const bin = await pipInstall('schemathesis', asset('tests/fuzz/http/requirements.txt'));
  const command = ['run', `${flags.url}${apiBase}/openapi.json`, '--no-color', ...args];
  const output = await run(join(bin, 'schemathesis'), command, { cwd: server.dir, allowFailure: true });
  expect(/(\d+) generated, \1 passed/.test(output) && output.includes('No issues found'), output).toBe(true);
}

test.each(Object.entries(groups).slice(0, isFull ? undefined : 1))('%s', async (_, group) => {
  // Without skipACL, the first random ACL on the root would reject every later request.
  const server = await startServer({
    settings: { 'console.mode': 'write', 'console.token': token, skipACL: 'yes', forceSync: 'no' },
  });
  // The examples of the document name these nodes.
  for (const path of ['/app', '/app/config']) await ask(server, `/node?path=${path}`, { data: 'text' });
  const zxid = async () => Number((await ask(server, '/tree?path=/')).zxid);
  const before = await zxid();
  await fuzz(server, group);
  const after = await zxid();
  if (group === groups['nodes and views'])
    expect(after, 'the fuzzer has written').toBeGreaterThan(isFull ? 20 : before);
  expect(server.logText()).not.toContain('admin request failed');
});
