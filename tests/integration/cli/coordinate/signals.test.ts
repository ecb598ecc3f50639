// Signal handling of the recipe commands, with real processes. The child never outlives the lock or the corral process.

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { constants } from 'node:os';
import { connect } from '@corral/client';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { listenOnPort, tempDir } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';
import { asset, corral as bin } from '../../../harness/places.ts';
import { until } from '../../../harness/wait.ts';
import { sampled } from '../../../harness/tier.ts';

const corral = corralBesideServer();
const signals = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const;

/** Every command that runs another one. */
const holders = {
  lock: ['lock', '/sig/lock'],
  elect: ['elect', '/sig/elect'],
  semaphore: ['semaphore', '/sig/semaphore', '-n', '1'],
  barrier: ['barrier', 'enter', '/sig/barrier', '--parties', '1'],
  queue: ['queue', 'take', '/sig/queue', '--stop-timeout', '0'],
} as const;
type Holder = keyof typeof holders;

interface Running {
  readonly process: ChildProcess;
  readonly childId: number;
  readonly out: () => string;
  readonly err: () => string;
  /** Exit code, or the name of the signal. */
  readonly ended: Promise<number | string>;
}

function start(words: readonly string[], env: Record<string, string> = {}): Omit<Running, 'childId'> {
  const process = spawn(globalThis.process.execPath, [bin, '-s', `127.0.0.1:${corral.port}`, ...words], {
    env: { ...globalThis.process.env, ...env },
  });
  let [out, err] = ['', ''];
  process.stdout.on('data', (text: Buffer) => (out += text.toString()));
  process.stderr.on('data', (text: Buffer) => (err += text.toString()));
  onTestFinished(() => void process.kill('SIGKILL'));
  const ended = once(process, 'close').then(([code, signal]) => (code ?? signal) as number | string);
  return { process, out: () => out, err: () => err, ended };
}

async function hold(holder: Holder, script: string): Promise<Running> {
  if (holder === 'queue') await corral(['queue', 'put', '/sig/queue', 'item']);
  const running = start([...holders[holder], '--', 'sh', '-c', `echo $$; ${script}`]);
  const childId = Number(await until(() => /^(\d+)\n/.exec(running.out())?.[1]));
  onTestFinished(() => {
    if (stateOf(childId) !== undefined) process.kill(childId, 'SIGKILL');
  });
  return { ...running, childId };
}

/** The kernel's process state: S, T, Z and so on. Undefined if the process is gone. */
function stateOf(id: number): string | undefined {
  try {
    const state = /\) (\S)/.exec(readFileSync(`/proc/${id}/stat`, 'utf8'))?.[1];
    return state === 'Z' ? undefined : state;
  } catch {
    return undefined;
  }
}

// The session of a killed command would hold up the next test until it expires.
afterEach(() => corral(['rm', '-r', '-y', '/sig']));

const forever = 'while :; do sleep 0.05; done';
const eachHolder = <T>(work: (holder: Holder) => Promise<T>): Promise<T[]> =>
  Promise.all((Object.keys(holders) as Holder[]).map(work));

describe('a command under a lock or another recipe', () => {
  it.each(sampled(signals, 2))('can handle %s, and its exit code is propagated', async (signal) => {
    const ends = await eachHolder(async (holder) => {
      const names = signals.map((name) => name.slice(3)).join(' ');
      const { process, childId, out, err, ended } = await hold(
        holder,
        `trap 'echo got; exit 7' ${names}; echo set; ${forever}`,
      );
      await until(() => out().includes('set\n'));
      process.kill(signal);
      return {
        holder,
        code: await ended,
        got: out().includes('got\n'),
        child: stateOf(childId),
        debugger: err().includes('ebugger'),
      };
    });
    const right = { code: 7, got: true, child: undefined, debugger: false };
    expect(ends).toEqual(Object.keys(holders).map((holder) => ({ holder, ...right })));
    for (const path of ['/sig/lock', '/sig/elect', '/sig/semaphore'])
      expect((await corral(['ls', path])).out, path).not.toMatch(/-\d{10}\n/);
  });

  it.each(sampled(signals, 2))('is terminated by an unhandled %s', async (signal) => {
    const { process, childId, ended } = await hold('lock', 'exec sleep 600');
    process.kill(signal);
    expect(await ended).toBe(128 + constants.signals[signal]);
    expect(stateOf(childId)).toBeUndefined();
    expect((await corral(['lock', '/sig/lock', '--list'])).out).toBe('');
  });

  it('is terminated if corral is killed, even right after its start', async () => {
    await eachHolder(async (holder) => {
      const { process, childId, ended } = await hold(holder, forever);
      process.kill('SIGKILL');
      expect(await ended).toBe('SIGKILL');
      await until(() => stateOf(childId) === undefined);
    });
  });

  it.each(['SIGTERM', 'SIGINT', 'SIGKILL'] as const)(
    'is terminated by %s together with its children',
    async (signal) => {
      await eachHolder(async (holder) => {
        const part = `sh -c "trap 'sleep 0.5; exit' TERM; echo part \\$\\$ >&2; ${forever}"`;
        const { process, err, ended } = await hold(holder, `${part} & ${part} | ${part}`);
        const parts = await until(() => {
          const found = [...err().matchAll(/^part (\d+)$/gm)].map(([, id]) => Number(id));
          return found.length === 3 && found;
        });
        process.kill(signal);
        await ended;
        // The lock is released when corral exits, or after SIGKILL when its session expires.
        if (signal === 'SIGKILL') await until(() => parts.every((id) => stateOf(id) === undefined));
        expect(parts.map(stateOf)).toEqual([undefined, undefined, undefined]);
      });
    },
  );

  it('inherits the environment, including names that a shell would drop', async () => {
    const running = start(['lock', '/sig/env', '--', 'env'], { 'a.b': 'c d' });
    expect(await running.ended).toBe(0);
    expect(running.out()).toMatch(/^a\.b=c d$/m);
  });

  it('keeps running when stderr is closed', async () => {
    const running = start(['elect', '/sig/quiet', '--', 'sh', '-c', 'sleep 0.5; echo done']);
    running.process.stderr!.destroy();
    expect(await running.ended).toBe(0);
    expect(running.out()).toBe('done\n');
  });

  it('is suspended and resumed together with corral', async () => {
    // No loop here: a shell whose child is stopped between vfork and exec waits in state D, and never reaches T.
    const { process, childId, ended } = await hold('lock', 'exec sleep 600');
    process.kill('SIGTSTP');
    await until(() => stateOf(childId) === 'T' && stateOf(process.pid!) === 'T');
    process.kill('SIGCONT');
    await until(() => stateOf(childId) !== 'T' && stateOf(process.pid!) !== 'T');
    process.kill('SIGTERM');
    expect(await ended).toBe(143);
  });

  it('is a required argument', async () => {
    for (const words of Object.values(holders)) {
      expect((await corral([...words, '--', ''])).code, words.join(' ')).toBe(2);
      // An item of a queue can also be printed.
      if (words[0] !== 'queue') expect((await corral(words)).code, words.join(' ')).toBe(2);
    }
  });
});

it.each([
  ['finishes its job', '1h', ['second']],
  ['returns a job that outlasts --stop-timeout, although it exits with 0', '0', ['first', 'second']],
])('after SIGTERM, a worker %s', async (_, time, left) => {
  for (const item of ['first', 'second']) await corral(['queue', 'put', '/sig/queue', item]);
  const script = `trap 'exit 0' TERM; kill $PPID; ${time === '0' ? forever : 'sleep 0.5'}; echo done`;
  const { ended, out } = start([
    'queue',
    'take',
    '/sig/queue',
    '--loop',
    '--stop-timeout',
    time,
    '--',
    'sh',
    '-c',
    script,
  ]);
  expect([await ended, out()]).toEqual([143, time === '0' ? '' : 'done\n']);
  const waiting: unknown = JSON.parse((await corral(['queue', 'peek', '/sig/queue', '-o', 'json'])).out);
  expect(waiting).toMatchObject(left.map((value) => ({ value, attempts: 0, taken: false })));
});

it.each(sampled(['INT', 'HUP', 'QUIT'], 1))('SIG%s returns a job, although it exits with 0', async (name) => {
  await corral(['queue', 'put', '/sig/queue', 'job']);
  const script = `trap 'exit 0' ${name}; ulimit -c 0; kill $PPID; kill -${name} $PPID; ${forever}`;
  expect(await start(['queue', 'take', '/sig/queue', '--', 'sh', '-c', script]).ended).toBeGreaterThan(128);
  const waiting: unknown = JSON.parse((await corral(['queue', 'peek', '/sig/queue', '-o', 'json'])).out);
  expect(waiting).toMatchObject([{ attempts: 0, taken: false }]);
});

describe('waiting for a lock', () => {
  it.each(sampled(signals, 2))('is interrupted by %s, and leaves the queue', async (signal) => {
    await using zk = await connect(`127.0.0.1:${corral.port}`);
    const { election, lock, semaphore } = await import('@corral/recipes');
    const held = [
      await lock(zk, '/line/lock').acquire(),
      await semaphore(zk, '/line/semaphore', { permits: 1 }).acquire(),
    ];
    const term = await election(zk, '/line/elect').campaign();
    const waits = [
      ['lock', '/line/lock'],
      ['elect', '/line/elect'],
      ['semaphore', '/line/semaphore', '-n', '1'],
    ];
    const places = (): Promise<number[]> =>
      Promise.all(waits.map(async ([, path]) => (await corral(['ls', '-R', path])).out.split('\n').length));
    const before = await places();
    const waiting = waits.map((words) => start([...words, '--', 'echo', 'ran']));
    await until(async () => (await places()).every((count, at) => count > before[at]));
    for (const { process } of waiting) process.kill(signal);
    for (const { ended, out } of waiting) {
      expect(await ended).toBe(128 + constants.signals[signal]);
      expect(out()).toBe('');
    }
    expect(await places()).toEqual(before);
    for (const one of held) await one.release();
    await term.resign();
  });
});

it('edit keeps the draft of a terminated editor, and does not write it', async () => {
  await corral(['create', '/sig', 'before']);
  const VISUAL = `exec sh -c 'trap "exit 0" TERM; printf draft > $0; echo $0; ${forever}'`;
  const running = start(['edit', '/sig'], { VISUAL, TMPDIR: tempDir() });
  const file = await until(() => /^(.+)\n/.exec(running.out())?.[1]);
  running.process.kill('SIGTERM');
  expect(await running.ended).toBe(1);
  expect(running.err()).toContain(`your text is in ${file}`);
  expect(readFileSync(file, 'utf8')).toBe('draft');
  expect((await corral(['get', '/sig'])).out).toBe('before');
});

it.each(['SIGHUP', 'SIGTERM'] as const)('snapshot restore finishes its upload after %s', async (signal) => {
  const admin = createServer();
  const port = await listenOnPort(admin);
  const file = asset('packages/storage/test-data/golden/apache-3.8.0-standalone/version-2/snapshot.0');
  const running = start(['snapshot', 'restore', file, '-y', '--admin', `127.0.0.1:${port}`]);
  admin.on('request', (request, response) => {
    if (request.method === 'POST') running.process.kill(signal);
    response.setHeader('content-type', 'application/json');
    request.resume().on('end', () => response.end(JSON.stringify({ command: 'restore', error: null, last_zxid: 7 })));
  });
  expect(await running.ended, running.err()).toBe(0);
  expect(running.out()).toContain('the server continues from 0x7');
});
