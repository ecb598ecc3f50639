// Checks startup invariants over combinations of lost, truncated or copied files: zoo.cfg, the member list, myid,
// epochs, data, history id and `initialize`. Uses real files and recovery, but opens no port.

import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConfigError, loadConfig, replicaOptions } from '@corral/config';
import { QuorumVerifier, RecoveryRefused } from '@corral/core';
import { reconcileMembership, restoreAsMember } from '@corral/member';
import { Logger } from '@corral/platform';
import { startServer } from '@corral/server';
import { restore } from '@corral/storage';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestEnsemble } from './serving-ensemble.ts';
import { WireClient } from './wire.ts';
import { isFull } from '../../harness/tier.ts';

const line = (sid: number): string => `server.${sid}=h${sid}:1:2;2181\n`;
const lines = (...sids: number[]): string => sids.map(line).join('');
const listName = 'zoo.cfg.dynamic.100000003';
const named = `dynamicConfigFile=${listName}\n`;

/** Possible states of each file. The first one is that of a healthy member. */
const parts = {
  members: {
    'three in zoo.cfg': { cfg: lines(1, 2, 3) },
    'three in a file': { cfg: named, list: lines(1, 2, 3) },
    none: { cfg: '' },
    'itself in zoo.cfg': { cfg: line(1) },
    'another in zoo.cfg': { cfg: line(2) },
    'itself in a file': { cfg: named, list: line(1) },
    'others in a file': { cfg: named, list: lines(2, 3, 4) },
    'a missing file': { cfg: named },
    'an empty file': { cfg: named, list: '' },
    'a cut file': { cfg: named, list: `${line(1)}server.2=h2` },
    'a version only': { cfg: named, list: 'version=100000003\n' },
    'a file that zoo.cfg does not name': { cfg: '', list: lines(1, 2, 3) },
  },
  alone: { unset: '', 'not allowed': 'standaloneEnabled=false\n' },
  next: { none: undefined, newer: `${lines(1, 2, 3, 4)}version=900000000`, older: `${lines(1)}version=1`, cut: 'serv' },
  myid: { '1': '1\n', missing: undefined, '9': '9\n', garbage: 'one\n' },
  epochs: {
    both: { acceptedEpoch: '1', currentEpoch: '1' },
    missing: {},
    'accepted only': { acceptedEpoch: '1' },
    'current only': { currentEpoch: '1' },
    garbage: { acceptedEpoch: 'x', currentEpoch: '1' },
    'accepted below current': { acceptedEpoch: '0', currentEpoch: '1' },
    absurd: { acceptedEpoch: '99999999999', currentEpoch: '1' },
  },
  data: { own: 'both', none: 'none', 'logs only': 'logs', 'snapshots only': 'snapshots', standalone: 'standalone' },
  history: { present: '77', missing: undefined, garbage: 'x' },
  initialize: { none: false, there: true },
} as const;

type Part = keyof typeof parts;
type Case = { readonly [P in Part]: keyof (typeof parts)[P] & string };

/** The files that make up each kind of data. */
const kept: Readonly<Record<Case['data'], RegExp>> = {
  own: /^(log|snapshot)\./,
  none: /^$/,
  'logs only': /^log\./,
  'snapshots only': /^snapshot\./,
  standalone: /^(log|snapshot)\./,
};

let dir: string;

beforeAll(async () => {
  // Use tmpfs if available, because each of the thousands of startups calls fsync.
  dir = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'corral-contradictions-'));
  const ensemble = await TestEnsemble.start({ snapCount: 10, preAllocSize: 1 });
  await write(ensemble.one('leader').port);
  await Promise.all(ensemble.members.map((member) => member.stop()));
  cpSync(join(ensemble.members[0].server.config.dataDir, 'version-2'), join(dir, 'own'), { recursive: true });
  await ensemble.stop();
  const alone = await startServer({ dataDir: join(dir, 'alone'), clientPort: 0, snapCount: 10, preAllocSize: 1 });
  await write(alone.port);
  await alone.stop();
  cpSync(join(dir, 'alone', 'version-2'), join(dir, 'standalone'), { recursive: true });
});

afterAll(() => rmSync(dir, { recursive: true, force: true }));

async function write(port: number): Promise<void> {
  const client = await WireClient.open(port);
  for (let count = 0; count < 25; count++) await client.create(`/n${count}`, 'x');
  client.socket.destroy();
}

/** Writes the files of a case; returns the directory of zoo.cfg. */
function lay(what: Case): string {
  const home = join(dir, 'case');
  rmSync(home, { recursive: true, force: true });
  const version2 = join(home, 'data', 'version-2');
  mkdirSync(version2, { recursive: true });
  const template = join(dir, what.data === 'standalone' ? 'standalone' : 'own');
  for (const name of readdirSync(template).filter((one) => kept[what.data].test(one)))
    cpSync(join(template, name), join(version2, name));
  const { cfg, ...members } = parts.members[what.members];
  const list = 'list' in members ? members.list : undefined;
  const files: Record<string, string | undefined> = {
    'zoo.cfg': `dataDir=data\nclientPort=2181\n${parts.alone[what.alone]}${cfg}`,
    [listName]: list,
    'zoo.cfg.dynamic.next': parts.next[what.next],
    'data/myid': parts.myid[what.myid],
    'data/initialize': what.initialize === 'there' ? '' : undefined,
    'data/version-2/historyId': parts.history[what.history],
  };
  for (const [name, text] of Object.entries(parts.epochs[what.epochs])) files[`data/version-2/${name}`] = text;
  for (const [name, text] of Object.entries(files)) if (text !== undefined) writeFileSync(join(home, name), text);
  return home;
}

interface Outcome {
  readonly kind: 'standalone' | 'member' | 'refused';
  readonly text: string;
  /** This server is a quorum on its own. */
  readonly commitsAlone: boolean;
  readonly votes: boolean;
}

const logger = new Logger({ level: 'fatal', format: 'json', destination: process.stderr, now: () => 0 });

/**
 * The steps of `CorralServer.start` before it opens a port. Any error other than a refusal is a bug and fails the test.
 */
function start(home: string): Outcome {
  try {
    const loaded = loadConfig({ argv: ['zoo.cfg'], env: {}, cwd: home });
    const { config, ensemble } = loaded;
    const options = replicaOptions(config, 0, ensemble !== undefined);
    if (ensemble === undefined) {
      restore(config, options, logger);
      return { kind: 'standalone', text: '', commitsAlone: true, votes: true };
    }
    const member = restoreAsMember(config, ensemble, options, logger);
    const place = reconcileMembership(ensemble, config, member.result.target, logger);
    const configs = [place.config, place.nextConfig ?? place.config];
    const votes = member.noVote.length === 0;
    const isEnough = configs.every((one) => new QuorumVerifier(one).isQuorum((sid) => sid === place.sid));
    return { kind: 'member', text: '', commitsAlone: votes && isEnough, votes };
  } catch (error) {
    if (!(error instanceof ConfigError) && !(error instanceof RecoveryRefused)) throw error;
    return { kind: 'refused', text: error.message, commitsAlone: false, votes: false };
  }
}

/** Contents of every file, by hash. */
function contents(home: string): Map<string, string> {
  const names = readdirSync(home, { recursive: true, encoding: 'utf8' }).sort();
  const files = names.filter((name) => statSync(join(home, name)).isFile());
  return new Map(
    files.map((name) => [
      name,
      createHash('sha1')
        .update(readFileSync(join(home, name)))
        .digest('hex'),
    ]),
  );
}

/** Evidence that there are, or were, other servers. */
function indicatesEnsemble(what: Case): boolean {
  const { cfg, ...members } = parts.members[what.members];
  const lists = [cfg, 'list' in members ? members.list : '', parts.next[what.next] ?? ''];
  const isNamed = cfg === named && what.members !== 'itself in a file';
  return (
    what.alone === 'not allowed' ||
    isNamed ||
    what.epochs !== 'missing' ||
    lists.some((one) => /server\.[34]/.test(one))
  );
}

/** Describes a wrong start in this case; undefined when the start is right. */
function brokenRule(what: Case): string | undefined {
  const home = lay(what);
  const before = contents(home);
  const { kind, text, commitsAlone, votes } = start(home);
  const after = contents(home);
  if (kind === 'refused') {
    if (!/^[^\n]{40,700}$/.test(text)) return `not one sentence: ${text}`;
    if (!/^\S+( at offset \d+)?: /.test(text)) return `it does not begin with the place: ${text}`;
    if (
      !/\b(put|set|remove|delete|write|change|add|correct|restore|empty|expected|of the form|start|name|let|move)\b/.test(
        text,
      )
    )
      return `it does not say what to do: ${text}`;
    // Before refusing, startup may already have added epoch files, their copies, the log marker and the record of a takeover.
    const isAdded = (name: string) => !before.has(name) && /(Epoch\.copy|newestLog|takeover.upTo)$/.test(name);
    const changed = [...after].filter(
      ([name, hash]) => before.get(name) !== hash && !name.endsWith('Epoch') && !isAdded(name),
    );
    return changed.length === 0 && after.size >= before.size ? undefined : `it was refused and changed files: ${text}`;
  }
  if (kind === 'standalone' && indicatesEnsemble(what)) return 'it serves alone, and something speaks of others';
  const isFromEnsemble =
    what.data !== 'none' && what.data !== 'standalone' && what.epochs !== 'missing' && what.initialize === 'none';
  if (commitsAlone && isFromEnsemble) return 'it decides alone on the data of three';
  const isNothing = what.data === 'none' && what.initialize === 'none';
  if (kind === 'member' && votes && (isNothing || what.epochs === 'accepted only'))
    return 'it votes, and may have lost what it promised';
  const kept = new Set(after.values());
  const lost = [...before].filter(([name, hash]) => /version-2.(log|snapshot)/.test(name) && !kept.has(hash));
  if (lost.length > 0) return `history is gone: ${lost.map(([name]) => name).join()}`;
  const again = start(home);
  if (again.kind !== kind || again.votes !== votes)
    return `the next start is another: ${again.kind}, votes ${again.votes} ${again.text}`;
  return undefined;
}

const member = Object.fromEntries(
  Object.entries(parts).map(([part, values]) => [part, Object.keys(values)[0]]),
) as Case;
/** Valid combinations. */
const sound: readonly Case[] = [
  member,
  { ...member, members: 'three in a file', alone: 'not allowed' },
  { ...member, members: 'itself in zoo.cfg', epochs: 'missing', data: 'standalone', history: 'missing' },
  { ...member, members: 'none', epochs: 'missing', data: 'none', history: 'missing' },
];

/** All cases that differ from a valid one in at most `count` parts. */
function* cases(count: number, from: Case, names = Object.keys(parts) as Part[]): Generator<Case> {
  yield from;
  if (count === 0) return;
  for (const [at, part] of names.entries())
    for (const value of Object.keys(parts[part]).filter((one) => one !== from[part]))
      yield* cases(count - 1, { ...from, [part]: value }, names.slice(at + 1));
}

it('with conflicting files, a server never serves alone, loses no data, and gives advice', () => {
  const broken = new Map<string, string[]>();
  const all = new Map(
    sound.flatMap((from) => [...cases(isFull ? 2 : 1, from)]).map((what) => [Object.values(what).join(', '), what]),
  );
  for (const [name, what] of all) {
    const rule = brokenRule(what)?.replaceAll(dir, '');
    if (rule !== undefined) broken.set(rule, [...(broken.get(rule) ?? []), name]);
  }
  expect(all.size).toBeGreaterThan(isFull ? 1000 : 100);
  expect([...broken].map(([rule, found]) => `${rule} (${found.length}): ${found.slice(0, 3).join(' | ')}`)).toEqual([]);
  for (const what of sound) expect(start(lay(what)).kind).not.toBe('refused');
});
