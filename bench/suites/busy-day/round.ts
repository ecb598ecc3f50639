// One round on one ensemble: the events happen one after another while the ordinary clients run.

import { cpus } from 'node:os';
import { createInterface } from 'node:readline';
import { program } from '../../../tests/harness/places.ts';
import { run, start } from '../../../tests/harness/process.ts';
import { eventually } from '../../../tests/harness/wait.ts';
import { machineTime } from '../../generator/proc.ts';
import { pause } from '../../generator/run.ts';
import { clientContext } from '../../generator/tls.ts';
import { useTls } from '../../generator/wire.ts';
import type { Job, Load } from '../../generator/workloads.ts';
import { untilIdle } from '../compare/measure.ts';
import type { Servers } from '../compare/servers.ts';
import { noLosses } from './bystander.ts';
import type { Losses } from './bystander.ts';
import { events } from './events.ts';
import { rounded, sharedNow } from './latency.ts';
import type { Latency, Report, Window } from './latency.ts';
import type { Sizes, Stage } from './stage.ts';

export interface Day {
  readonly sizes: Sizes;
  readonly perSecond: number;
  /** The shortest window. A quarter of it passes between the setup of an event and its window. */
  readonly seconds: number;
}

interface Outcome extends Losses {
  /** The duration of the event, or of one repetition. */
  readonly ms: number;
  readonly elections: number;
  /** The cores that the hypervisor withheld during the window. */
  readonly stealCores: number;
  /** The share of the machine's CPU time that nothing used during the window. */
  readonly idlePercent: number;
}

export type Result = Latency & Outcome;

export interface Played {
  readonly result: Result;
  readonly waits: readonly number[];
}

const roundSecondsMax = 900;

export const mixOf = ({ sessions, nodes }: Sizes): Load => ({
  workload: 'mixOfFill',
  connections: sessions,
  depth: 1,
  nodes,
});

const epochOf = ({ ensemble }: Servers): Promise<number> =>
  eventually(async () => {
    const leader = await ensemble.whole();
    return Number(BigInt(/^Zxid: (\w+)/m.exec(await leader.word('srvr'))![1]) >> 32n);
  });

/** Returns a function that stops the clients. */
async function startClients(job: Job): Promise<(windows: Window[]) => Promise<Report>> {
  // The pauses of the clients count against the server. V8 would compact their heap 8 s after they connect, and take
  // 10 ms to collect a young generation of the default size.
  const args = [
    '--no-memory-reducer',
    '--max-semi-space-size=1',
    program('bench/suites/busy-day/load.ts'),
    JSON.stringify(job),
  ];
  const child = start(process.execPath, args);
  child.stderr.pipe(process.stderr);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const line = await lines.next();
    if (line.done === true) throw new Error('the ordinary clients failed');
    return line.value;
  };
  await nextLine();
  return async (windows) => {
    child.stdin.end(JSON.stringify(windows));
    return JSON.parse(await nextLine()) as Report;
  };
}

async function play(name: string, day: Day, servers: Servers): Promise<Outcome & Window> {
  const leader = await servers.ensemble.leader();
  const epoch = await epochOf(servers);
  const outcome = { from: 0, to: 0, ms: 0, stealCores: 0, idlePercent: 0, ...noLosses };
  const windowMs = day.seconds * 1000;
  const measure = async (work: () => Promise<unknown>, repeatMs = 0): Promise<void> => {
    await run('sync', []);
    await pause(windowMs / 4);
    outcome.from = sharedNow();
    const before = machineTime();
    let times = 0;
    do await work().then(() => times++);
    while (sharedNow() < outcome.from + repeatMs);
    outcome.ms = rounded((sharedNow() - outcome.from) / times);
    await pause(Math.max(0, outcome.from + windowMs - sharedNow()));
    outcome.to = sharedNow();
    const after = machineTime();
    const cores = (use: 'busy' | 'steal'): number => (1000 * (after[use] - before[use])) / (outcome.to - outcome.from);
    outcome.stealCores = rounded(cores('steal'));
    outcome.idlePercent = Math.max(0, Math.round(100 * (1 - (cores('busy') + cores('steal')) / cpus().length)));
    // The cleanup must not delay the last requests of the window.
    await pause(windowMs / 16);
  };
  const stage: Stage = {
    sizes: day.sizes,
    leader,
    follower: servers.ensemble.others(leader)[0],
    ports: (await servers.targets()).ports,
    plainPorts: [...servers.ensemble.others(leader), leader].map(({ port }) => port),
    measure,
    repeat: (work) => measure(work, windowMs),
    report: (losses) => {
      for (const [kind, count] of Object.entries(losses)) outcome[kind as keyof Losses] += count;
    },
  };
  await events[name].run(stage);
  return { ...outcome, elections: (await epochOf(servers)) - epoch };
}

/** The results of these events, in order. */
export async function playRound(names: readonly string[], day: Day, servers: Servers): Promise<Played[]> {
  const { ports, tlsDirectory } = await servers.targets();
  if (tlsDirectory !== undefined) useTls(clientContext(tlsDirectory), ports);
  const stop = await startClients({
    ...mixOf(day.sizes),
    depth: 16,
    perSecond: day.perSecond,
    ports: names.includes('sync') ? ports.slice(1) : ports,
    tlsDirectory,
    warmupSeconds: day.seconds / 2,
    seconds: roundSecondsMax,
    count: 0,
    serverPids: [],
    tag: '',
  });
  const played: (Outcome & Window)[] = [];
  for (const name of names) played.push(await play(name, day, servers));
  const { measured, droppedAt } = await stop(played);
  await untilIdle(servers);
  const causes = droppedAt.map((time) => played.findLastIndex(({ from }, at) => at === 0 || from <= time));
  return played.map(({ from: _from, to: _to, ...outcome }, at) => ({
    result: {
      ...outcome,
      lostSessions: outcome.lostSessions + causes.filter((cause) => cause === at).length,
      ...measured[at].latency,
    },
    waits: measured[at].waits,
  }));
}
