// Which files may replace a server's revocation lists, and what doctor says about those that it starts with.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { keyStoreOf, revocationList } from '@corral/authority';
import { loadSettings } from '@corral/config';
import { reviewConfig } from '@corral/doctor';
import { Security } from '@corral/security';
import * as f from './fixtures.ts';
import { authority, listOf, pemOf } from './pki.ts';

const root = await authority('root');
const issuing = await authority('issuing', { by: root });
const namesake = await authority('issuing', { by: root });
const ofPeers = await authority('peers', { by: root });
const next = await authority('next');
const [server, bob] = [await f.holder('server', { by: issuing }), await f.holder('bob', { by: issuing })];

const ofRoot = await listOf(root);
const current = await listOf(issuing, { revoked: [bob] });
const newer = await listOf(issuing, { revoked: [bob], inMs: -1000 });
const older = await listOf(issuing, { inMs: -f.dayMs });
const [peersList, nextList] = [await listOf(ofPeers), await listOf(next)];

interface Files {
  readonly 'ca.pem'?: string;
  readonly 'crl.pem'?: string;
  readonly 'own.pem'?: string;
}

const initial = {
  'ca.pem': pemOf([root, issuing]),
  'crl.pem': ofRoot + current,
  'own.pem': keyStoreOf(server) + issuing.cert,
};

const write = (dir: string, files: Files): void =>
  Object.entries(files).forEach(([name, text]: [string, string]) => writeFileSync(join(dir, name), text));

function settingsOf(prefix: string, files: Files, more: object = {}) {
  const dir = f.newDir();
  write(dir, { ...initial, ...files });
  writeFileSync(join(dir, 'myid'), '1');
  const member = { sslQuorum: true, standaloneEnabled: false, 'server.1': '127.0.0.1:1:2' };
  const all: Record<string, string | number | boolean> = {
    dataDir: dir,
    clientPort: 3,
    ...(prefix === 'ssl' ? { secureClientPort: 4 } : member),
    [`${prefix}.keyStore.location`]: join(dir, 'own.pem'),
    [`${prefix}.trustStore.location`]: join(dir, 'ca.pem'),
    [`${prefix}.crl.location`]: join(dir, 'crl.pem'),
    ...more,
  };
  return { dir, settings: Object.fromEntries(Object.entries(all).filter(([, value]) => value !== '')) };
}

/** The files of a server under a virtual clock. `replace` returns why they were refused, or else `loaded`. */
async function running(prefix: 'ssl' | 'ssl.quorum', files: Files = {}, more: object = {}) {
  const { logger } = await f.keptLog();
  const { dir, settings } = settingsOf(prefix, files, more);
  vi.useFakeTimers({ toFake: ['Date', 'performance', 'setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const security = new Security(loadSettings(settings, () => '1'));
  onTestFinished(security.start(logger));
  const after = (ms: number): string => {
    vi.advanceTimersByTime(ms);
    return security.contexts.get(prefix)!.problem ?? 'loaded';
  };
  const replace = (changed: Files): string => (write(dir, changed), after(1000));
  return { security, replace, after };
}

const revokedBy = (security: Security, prefix: 'ssl' | 'ssl.quorum'): number =>
  security.contexts.get(prefix)!.value.crls.flatMap(({ list }) => [...list.serials]).length;

const damaged = (list: string): string => {
  const der = Buffer.from(list.split('-----')[2], 'base64');
  der[der.length - 1] ^= 1;
  return `-----BEGIN X509 CRL-----\n${der.toString('base64')}\n-----END X509 CRL-----\n`;
};
const withExtension = (oid: string, der: string): Promise<string> =>
  listOf(issuing, { revoked: [bob], inMs: -1000, critical: [oid, der] });

const bad: readonly (readonly [what: string, text: string, reason: RegExp])[] = [
  ['an empty file', '', /is not a revocation list/],
  ['a file that ends within a list', ofRoot + newer.slice(0, 120), /is not a revocation list/],
  ["no list of the root's", newer, /lacks the revocation list of CN=root|no revocation list of an authority/],
  ["no list of the issuing CA's", ofRoot, /lacks the revocation list of CN=issuing/],
  ['a list of a namesake', ofRoot + (await listOf(namesake)), /not signed by that CA/],
  ['a damaged list beside the good one', ofRoot + current + damaged(newer), /not signed by that CA/],
  ['an expired list', ofRoot + (await listOf(issuing, { revoked: [bob], lifeMs: 1000 })), /expired/],
  ['an older list', ofRoot + older, /would admit a revoked certificate again/],
  ['a delta list', ofRoot + (await withExtension('2.5.29.27', '020101')), /delta list/],
  ['an unknown critical extension', ofRoot + (await withExtension('1.2.3.4', '0500')), /extension 1.2.3.4/],
  ['a list only for CAs', ofRoot + (await withExtension('2.5.29.28', '30038201ff')), /lacks the revocation list/],
];

describe.each(['ssl', 'ssl.quorum'] as const)('a reload of %s.*', (prefix) => {
  describe.each([
    ['both CAs', initial['ca.pem']],
    ['only the root', root.cert],
  ])('that trusts %s', (_, trusted) => {
    it.each(bad)('refuses %s, and then takes a good list', async (_what, text, reason) => {
      const { security, replace } = await running(prefix, { 'ca.pem': trusted });
      const inUse = security.contexts.get(prefix)!.value;
      expect(replace({ 'crl.pem': text })).toMatch(reason);
      expect(security.contexts.get(prefix)!.value).toBe(inUse);
      expect(replace({ 'crl.pem': ofRoot + newer })).toBe('loaded');
    });
  });

  it('takes a revocation beside a damaged key store', async () => {
    const { security, replace } = await running(prefix, { 'crl.pem': ofRoot + older });
    expect(replace({ 'own.pem': 'damaged', 'crl.pem': ofRoot + current })).toContain('own.pem');
    expect(revokedBy(security, prefix)).toBe(1);
  });

  it("takes a revocation beside another CA's list that has expired meanwhile", async () => {
    const brief = await listOf(next, { lifeMs: f.dayMs });
    const files = { 'ca.pem': pemOf([root, issuing, next]), 'crl.pem': ofRoot + older + brief };
    const { security, replace } = await running(prefix, files);
    vi.setSystemTime(Date.now() + 2 * f.dayMs);
    expect(replace({ 'crl.pem': ofRoot + current + brief })).toBe('loaded');
    expect(revokedBy(security, prefix)).toBe(1);
  });

  it('takes a renewed certificate beside a bad list', async () => {
    const renewed = await f.holder('renewed', { by: issuing });
    const { security, replace } = await running(prefix);
    expect(replace({ 'own.pem': keyStoreOf(renewed) + issuing.cert, 'crl.pem': ofRoot + older })).toContain('crl.pem');
    expect(security.contexts.get(prefix)!.value.certificate.subject).toBe('CN=renewed');
    expect(revokedBy(security, prefix)).toBe(1);
  });

  it('takes a list as soon as it is valid', async () => {
    const ahead = await listOf(issuing, { revoked: [bob], inMs: 130_000 });
    const { replace, after } = await running(prefix);
    expect([replace({ 'crl.pem': ofRoot + ahead }), after(65_000)]).toEqual(
      Array(2).fill(expect.stringContaining('not valid before')),
    );
    expect(after(66_000)).toBe('loaded');
  });

  it('takes a newer list that leaves out a certificate, as a CA does after its expiry', async () => {
    const pruned = await listOf(issuing, { inMs: -1000 });
    expect((await running(prefix)).replace({ 'crl.pem': ofRoot + pruned })).toBe('loaded');
  });

  it('uses the newest of several lists of one CA', async () => {
    const { security, replace } = await running(prefix);
    expect(replace({ 'crl.pem': older + ofRoot + newer })).toBe('loaded');
    expect(security.contexts.get(prefix)!.value.crls.map(({ list }) => list.serials.size)).toEqual([0, 1]);
  });

  it('keeps the list of a CA that only the peers have, and the root of the others', async () => {
    const { replace } = await running(prefix, { 'crl.pem': ofRoot + current + peersList });
    expect(replace({ 'ca.pem': issuing.cert })).toContain('its root is not in the trust store');
    expect(replace(initial)).toMatch(/lacks the revocation list of CN=peers.*restart/);
  });

  it.each([
    ['the trust store', (step: Files) => Object.entries(step)],
    ['the lists', (step: Files) => Object.entries(step).reverse()],
  ])('follows the replacement of the CA, with %s first', async (_, order) => {
    const own = keyStoreOf(await f.holder('server', { by: next }));
    const lists = ofRoot + current + peersList;
    const { security, replace } = await running(prefix, { 'crl.pem': lists });
    const steps = [
      { 'ca.pem': initial['ca.pem'] + next.cert, 'crl.pem': lists + nextList },
      { 'own.pem': own },
      { 'ca.pem': next.cert, 'crl.pem': nextList },
    ];
    for (const step of steps) {
      const outcomes = order(step).map(([name, text]: [string, string]) => replace({ [name]: text }));
      expect([outcomes.at(-1), security.accessProblems()]).toEqual(['loaded', []]);
    }
  });

  it('takes a CA with the same name and a new key, together with its list', async () => {
    const files = {
      'ca.pem': pemOf([root, namesake]),
      'crl.pem': ofRoot + (await listOf(namesake, { inMs: -f.dayMs })),
      'own.pem': keyStoreOf(await f.holder('server', { by: namesake })) + namesake.cert,
    };
    expect((await running(prefix)).replace(files)).toBe('loaded');
  });
});

it('a later list from an old copy of the directory of corral certs is refused', async () => {
  const own = { 'ca.pem': f.authority.cert, 'own.pem': keyStoreOf(f.own) };
  const { replace, after } = await running('ssl', {
    ...own,
    'crl.pem': await revocationList(f.authority, [f.alice.cert]),
  });
  after(10_000);
  expect(replace({ 'crl.pem': await revocationList(f.authority, [f.revoked.cert]) })).toContain('would admit');
});

it('a revocation that is not in use is a failure', async () => {
  const revoking = await listOf(issuing, { revoked: [bob, server], inMs: -1000 });
  for (const [more, text, remedy] of [
    [{}, revoking, 'the reload has failed'],
    [{ 'client.certReload': false }, ofRoot + revoking, 'reloading is off'],
  ] as const) {
    const { security, replace } = await running('ssl', {}, more);
    replace({ 'crl.pem': text });
    expect(security.accessProblems()).toEqual([{ text: expect.stringContaining(remedy) as unknown, isFailure: true }]);
  }
});

const unset = (prefix: string): object => ({ [`${prefix}.crl.location`]: '' });
const none = (): object => ({});

describe.each(['ssl', 'ssl.quorum'])('doctor --config with %s.*', async (prefix) => {
  it.each([
    ['good files', {}, none, /^$/],
    ['no root', { 'ca.pem': issuing.cert }, none, /^problem: .*nobody is admitted.*root is not in the trust store/],
    ["no list of the root's", { 'crl.pem': current }, none, /^problem: .*nobody is admitted.*CN=root \(it has no list/],
    ["only the root's list", { 'ca.pem': root.cert, 'crl.pem': ofRoot }, none, /^problem: .*CN=issuing \(it has no/],
    ['a damaged list', { 'crl.pem': ofRoot + damaged(current) }, none, /^problem: .*not signed by that CA/],
    [
      'a list of tomorrow',
      { 'crl.pem': current + (await listOf(root, { inMs: f.dayMs })) },
      none,
      /^problem: .*before/,
    ],
    ['a second CA without a list', { 'ca.pem': initial['ca.pem'] + next.cert }, none, /^note: .*CN=next \(it has no/],
    ['revocations that it does not use', {}, unset, /^problem: this server accepts a certificate that \S+ revokes/],
    ['nothing revoked yet', { 'crl.pem': ofRoot }, unset, /^note: .*revoking a certificate has no effect$/],
    ["another CA's revocations", { 'crl.pem': await listOf(next, { revoked: [bob] }) }, unset, /^note: .*no effect$/],
  ])('judges %s', (_, files, more, verdict) => {
    const { dir, settings } = settingsOf(prefix, files, more(prefix));
    const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`);
    const found = reviewConfig({ argv: [f.fileWith(lines.join(''), 'zoo.cfg')], env: {}, cwd: dir });
    const said = found.filter(({ level, text }) => level === 'problem' || (level === 'note' && /revo[ck]/.test(text)));
    expect(said.map(({ level, text }) => `${level}: ${text}`).join('\n')).toMatch(verdict);
  });
});
