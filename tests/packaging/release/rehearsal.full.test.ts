// Runs the steps of the release workflow as an ordinary user, publishes to registries on loopback, and installs from
// them. The tests build on each other. The user has no login for any other registry.

import { appendFileSync, cpSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { aptInstall } from '../../harness/install.ts';
import { root } from '../../harness/places.ts';
import { freePorts } from '../../harness/ports.ts';
import { helmProgram } from '../chart/helm.ts';
import { buildLastStage, engineOf, newBuildah } from '../image/buildah.ts';
import { expectDev } from '../npm-versions/guide.ts';
import { expectReadmeLock } from '../npm/libraries.ts';
import { read } from '../npm/project.ts';
import { packages } from '../npm/tarballs.ts';
import { startVerdaccio } from '../npm/verdaccio.ts';
import { removeScratch, scratch } from '../one-file/build.ts';
import { User } from '../user.ts';
import { ociLogin, startOciRegistry } from './oci-registry.ts';

interface Step {
  readonly name?: string;
  readonly if?: string;
  readonly run?: string;
}

const { jobs } = parse(read(root, '.github/workflows/release.yml')) as { jobs: Record<string, { steps: Step[] }> };
const scriptOf = (job: string, name: string): string => jobs[job].steps.find((step) => step.name === name)!.run!;
const untagged = jobs.build.steps.flatMap((step) => (step.if === undefined ? (step.run ?? []) : []));

const [npmPort, ociPort] = await freePorts(2);
const npmRegistry = `http://127.0.0.1:${npmPort}/`;
const ociRegistry = `127.0.0.1:${ociPort}/owner`;
const npmScope = '@rehearsal';
const version = '99.0.0';
const image = `${ociRegistry}/corral:${version}`;
const tag = { GITHUB_REF_NAME: `v${version}` };
/** The npm that comes with the Node of the workflow. */
const user = new User(11);

afterAll(removeScratch);
beforeAll(() => startVerdaccio(scratch(), npmPort, npmScope));
beforeAll(() => startOciRegistry(user.path('oci'), ociPort));
beforeAll(async () => {
  // The runner has jq and Helm.
  await aptInstall(['jq']);
  cpSync(await helmProgram(), user.path('node/bin/helm'));
  // npm publishes nothing without a token; this registry ignores it.
  appendFileSync(
    user.path('.npmrc'),
    `${npmScope}:registry=${npmRegistry}\n//127.0.0.1:${npmPort}/:_authToken=anonymous\n`,
  );

  await user.run('.', 'git clone origin corral');
  const names = {
    repository: 'https://example.org/owner/corral',
    npmScope,
    ociRegistry,
    maintainer: 'Owner <owner@example.org>',
  };
  writeFileSync(user.path('corral/release.json'), JSON.stringify(names));
  writeFileSync(user.path('corral/changes/rehearsal.fixed.md'), 'A release needs a note.\n');
  await user.run('corral', `node tools/release.mjs --write --version ${version}`);
  await user.run('corral', 'git -c user.name=test -c user.email=test@example.org commit --all --message=Release');
});

test.each(untagged)('without a tag, the build runs %s', (script) => user.run('corral', script));

test('only the tagged commit passes the check', async () => {
  const check = (): Promise<string> => user.run('corral', scriptOf('build', 'Check the tag'), tag);
  await expect(check()).rejects.toThrow(`needs the tag v${version}`);
  await user.run('corral', `git tag v${version}`);
  await check();
});

test('the packages are published once, and work from the registry', async () => {
  // Provenance needs a hosted runner.
  const script = scriptOf('npm', 'Publish').replace(' --provenance', '');
  const publish = (): Promise<string> => user.run('corral', script, { npm_config_registry: npmRegistry });
  expect((await publish()).match(/(?<=Publishing to )\S+/g)).toEqual(packages.map(() => npmRegistry));
  expect((await publish()).match(/is already published/g)).toHaveLength(packages.length);

  await user.run('.', 'mkdir app; echo {} > app/package.json');
  await user.run('app', `npm install ${packages.map((name) => `${npmScope}/${name}`).join(' ')}`);
  await expectReadmeLock(user.path('app'), `${npmScope}/`, await expectDev(user, 'app', 'npx --no-install corral dev'));
});

test('the chart is pushed, and names the image of the release', async () => {
  const trust = { SSL_CERT_FILE: user.path('oci/ca.crt') };
  await user.run('corral', scriptOf('image-and-chart', 'Push the chart'), { ...tag, ...ociLogin, ...trust });
  const rendered = await user.run('.', `helm template corral oci://${ociRegistry}/charts/corral`, trust);
  expect(rendered).toContain(`image: "${image}"`);
});

// The workflow's own steps need a Docker engine and the public image of Node.
test('an image of the released executable is pushed, pulled and started', async () => {
  const access = [
    '--quiet',
    `--cert-dir=${user.path('oci')}`,
    `--creds=${ociLogin.OCI_USERNAME}:${ociLogin.OCI_PASSWORD}`,
  ];
  const pusher = await newBuildah();
  await buildLastStage(pusher, user.path('corral/dist/release', `corral-${version}-linux-${process.arch}`), image);
  await pusher('push', ...access, image);

  const puller = await newBuildah();
  await puller('pull', ...access, image);
  const engine = await engineOf(puller, image);
  await engine.up();
  onTestFinished(() => engine.down());
  const server = engine.create().start();
  await server.corral('health', '--wait', '2m');
  expect(await server.corral('srvr')).toContain(`-corral-${version}-`);
});
