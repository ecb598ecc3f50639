// `corral cluster recover` on ensembles in which too many members have lost their votes.

import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fetchAsOwner } from '../../../harness/admin-socket.ts';
import type { Ensemble, EnsembleOptions } from '../../../harness/ensemble.ts';
import { startEnsemble, tempDir } from '../../../harness/fixtures.ts';
import { tunnelTo } from '../../../harness/scoped.ts';
import type { Server } from '../../../harness/server.ts';
import { until } from '../../../harness/wait.ts';
import { runLine } from '../corral.ts';
import type { Ran } from '../corral.ts';

const corral = ({ connectString }: Server | Ensemble, ...args: string[]): Promise<Ran> =>
  runLine(args, {}, { CORRAL_SERVER: connectString, CORRAL_CONFIG: join(tempDir(), 'contexts.json') });

const recover = (at: Server | Ensemble, ...args: string[]): Promise<Ran> =>
  corral(at, 'cluster', 'recover', '--wait', '30s', ...args);

/** The option with which the CLI has no admin socket, as on another machine. */
const fromElsewhere = async ({ members }: Ensemble): Promise<string> =>
  `--admin=${(await Promise.all(members.map(({ adminPort }) => tunnelTo(`127.0.0.1:${adminPort}`)))).join()}`;

const succeeded = { code: 0, err: '' };
const digestOf = (login: string): string =>
  `${login.split(':')[0]}:${createHash('sha1').update(login).digest('base64')}`;

function filesOf({ dataDir }: Server, prefix: string): string[] {
  const dir = join(dataDir, 'version-2');
  return readdirSync(dir).flatMap((name) => (name.startsWith(prefix) ? [join(dir, name)] : []));
}

/** A stopped ensemble whose members all have /n1 to /n6. */
async function written(size: number, options: EnsembleOptions = {}, ...first: string[]): Promise<Ensemble> {
  const ensemble = await startEnsemble(size, options);
  if (first.length > 0) expect((await corral(ensemble, ...first)).code).toBe(0);
  for (let n = 1; n <= 6; n++) await corral(ensemble, 'create', `/n${n}`, `value-${n}`);
  await serves(ensemble, 6);
  await ensemble.stop('SIGKILL');
  return ensemble;
}

/** Corrupts the record after that of /n`count`. */
function keepOnly(server: Server, count: number): void {
  for (const file of filesOf(server, 'log.')) {
    const bytes = readFileSync(file);
    const at = bytes.indexOf(`value-${count + 1}`);
    if (at >= 0) writeFileSync(file, bytes.fill('x', at, at + 1));
  }
}

async function launch(servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map((server) => server.launch()));
  for (const server of servers) await until(() => server.word('vote').catch(() => false));
}

async function serves(ensemble: Ensemble, count: number): Promise<void> {
  for (const server of ensemble.running) {
    const { code, out } = await corral(server, 'ls', '/');
    expect([code, out.match(/n\d/g)?.length ?? 0], `server ${server.sid}`).toEqual([0, count]);
  }
}

const restoredIn = ({ members }: Ensemble): number[] =>
  members.filter((server) => server.logText().includes('the vote of this server is restored')).map(({ sid }) => sid);

async function restoreVote({ dataDir }: Server, query: string): Promise<{ zxid?: string; error: string | null }> {
  return (await fetchAsOwner(dataDir, `/commands/restore_vote?${query}`, { method: 'POST' })).json() as never;
}

test('five damaged members continue with the longest history, also after a partial run', async () => {
  const ensemble = await written(5, { portInLine: true });
  const [first, second] = ensemble.members;
  for (const [at, count] of [4, 5, 1, 3, 2].entries()) keepOnly(ensemble.members[at], count);
  await launch(ensemble.members);
  expect((await recover(first, '--dry-run')).out).toContain('the history of server 2');
  expect((await recover(first)).err).toContain('confirm with -y');
  for (const query of ['', 'zxid=1', 'zxid=0x1', 'dry_run=true&epoch=999999'])
    expect((await restoreVote(second, query)).error).toMatch(/expected|not at 0x1|too far/);
  expect(restoredIn(ensemble)).toEqual([]);
  await restoreVote(first, `zxid=${(await restoreVote(first, 'dry_run=true')).zxid}`);
  await until(() => restoredIn(ensemble).length > 0);
  expect(await recover(second, '-y')).toMatchObject(succeeded);
  await serves(ensemble, 5);
  expect((await recover(ensemble)).out).toContain('nothing to recover');
  expect((await restoreVote(second, 'dry_run=true')).error).toContain('has found a leader');
  expect(restoredIn(ensemble)).toEqual([1, 2, 4]);
});

test('a member with a vote, a higher currentEpoch and an older history does not win', async () => {
  const ensemble = await written(3);
  const stale = ensemble.member(3);
  for (const [at, count] of [5, 3, 1].entries()) keepOnly(ensemble.members[at], count);
  await corral(stale, 'doctor', '--data-dir', stale.dataDir, '--restore-vote');
  for (const file of [...filesOf(stale, 'currentEpoch'), ...filesOf(stale, 'acceptedEpoch')]) writeFileSync(file, '9');
  await launch(ensemble.members);
  expect(await recover(ensemble, '-y')).toMatchObject(succeeded);
  await serves(ensemble, 5);
  expect(restoredIn(ensemble)).toEqual([1]);
});

test('an absent voter must be given up by id, and a member without a readable snapshot votes empty', async () => {
  const ensemble = await written(3);
  for (const file of filesOf(ensemble.member(2), 'snapshot.')) writeFileSync(file, 'garbage');
  await launch(ensemble.members.slice(0, 2));
  expect((await recover(ensemble, '-y', '--timeout', '3s')).err).toContain('--without 3');
  expect(await recover(ensemble, '-y', '--without', '3')).toMatchObject(succeeded);
  await serves(ensemble, 6);
});

test('the plan says so when nothing is left', async () => {
  const ensemble = await written(3);
  for (const file of ensemble.members.flatMap((server) => filesOf(server, 'log.'))) rmSync(file);
  await launch(ensemble.members);
  const ran = await recover(ensemble, '-y');
  expect(ran).toMatchObject(succeeded);
  expect(ran.out).toContain('ALL DATA');
  await serves(ensemble, 0);
});

test('the owner of the files may recover, but not an identity in the root ACL of the set-aside tree', async () => {
  const ensemble = await written(3, {}, 'acl', 'set', '/', `world:anyone:cr,digest:${digestOf('ops:secret')}:cdrwa`);
  for (const server of ensemble.members) keepOnly(server, 4);
  await launch(ensemble.members);
  expect((await recover(ensemble, '-y', await fromElsewhere(ensemble), '--auth', 'digest:ops:secret')).code).toBe(4);
  expect(await recover(ensemble, '-y')).toMatchObject(succeeded);
  await serves(ensemble, 4);
});

test('from elsewhere, a member without any tree requires the super user', async () => {
  const ensemble = await written(3, {
    settings: { 'DigestAuthenticationProvider.superDigest': digestOf('super:secret') },
  });
  for (const sid of [2, 3]) ensemble.member(sid).wipe();
  await launch(ensemble.members);
  const admin = await fromElsewhere(ensemble);
  expect((await recover(ensemble, '-y', admin)).code).toBe(4);
  expect(await recover(ensemble, '-y', admin, '--auth', 'digest:super:secret')).toMatchObject(succeeded);
  await serves(ensemble, 6);
});

test('a standalone server that was a member grows into an ensemble again', async () => {
  const ensemble = await written(3);
  const [first, ...others] = ensemble.members;
  const alone = join(tempDir(), 'zoo.cfg');
  writeFileSync(alone, readFileSync(join(first.dir, 'zoo.cfg'), 'utf8').replaceAll(/^server\..*/gm, ''));
  await first.launch(alone);
  await until(async () => (await first.mode()) === 'standalone');
  await corral(first, 'create', '/n7');
  await first.stop();
  for (const server of others) server.wipe();
  await launch(ensemble.members);
  expect(await recover(ensemble, '-y')).toMatchObject(succeeded);
  await serves(ensemble, 7);
});
