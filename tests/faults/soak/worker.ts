// A worker process of the soak test. Each of its contenders has its own session and uses all recipes concurrently.

import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { ZkError, connect } from '@corral/client';
import type { Client, WatchListener } from '@corral/client';
import { LostError, doubleBarrier, election, lock, queue } from '@corral/recipes';
import type { DoubleBarrier, Entered, Queue } from '@corral/recipes';
import { stackOf } from '../../harness/errors.ts';
import type { Message, Report, Work } from './messages.ts';
import { count, followConfig, readOrWrite, shareConfig, takePermits, write } from './sharing.ts';
import type { Held } from './sharing.ts';

const over = new AbortController();
// Every operation of every contender adds an abort listener.
setMaxListeners(0, over.signal);
const now = () => performance.timeOrigin + performance.now();
const report: Report = (message) => process.send!(message);

process.on('message', (message: Work | 'stop') => {
  if (message === 'stop') over.abort(new Error('the soak is over'));
  else run(message).then(finish, reportError);
});

/** Disconnects only after a last message is flushed, because closing the channel drops unsent ones. */
function finish() {
  process.send!({ kind: 'end' }, () => process.disconnect());
}

function reportError(error: unknown): void {
  report({ kind: 'complaint', text: stackOf(error) });
}

async function run({ contenders, servers, sessionTimeout, parties }: Work): Promise<void> {
  const clients = await Promise.all(contenders.map(() => connect(servers, { sessionTimeout })));
  reportWakeUps(Object.getPrototypeOf(clients[0]) as { get: Get });
  await Promise.all(contenders.map((contender, at) => contend(clients[at], contender, parties)));
}

type Contender = Work['contenders'][number];
type Get = (this: Client, path: string, options?: { watch?: WatchListener }) => Promise<unknown>;

async function contend(zk: Client, { id, group }: Contender, parties: number): Promise<void> {
  const jobs = queue<string>(zk, '/soak/queue', { maxAttempts: 1000, maxItems: 100_000 });
  const members = doubleBarrier(zk, `/soak/barrier-${group}`, { parties });
  await Promise.all([
    again(() => hold(zk)),
    again(() => lead(zk)),
    produce(jobs, id),
    again(() => consume(jobs)),
    again(() => meet(zk, members, group, id)),
    again(() => takePermits(zk, report, over.signal)),
    again(() => readOrWrite(zk, report, over.signal)),
    again(() => count(zk, report, over.signal)),
    again(() => shareConfig(zk, report, over.signal)),
    followConfig(zk, id, report, over.signal).catch(reportError),
  ]);
  await zk.close();
}

/** Repeats the work until the soak ends, ignoring the errors that faults cause. */
async function again(work: () => Promise<void>): Promise<void> {
  while (!over.signal.aborted) {
    try {
      await work();
    } catch (error) {
      const isExpected = over.signal.aborted || ZkError.is(error) || error instanceof LostError;
      if (!isExpected) reportError(error);
      // A loop that fails at once must not keep the process from doing anything else.
      await sleep(20);
    }
  }
}

/** Reports every deletion that wakes a waiter. It patches the class, because recipes wait through scopes of their own. */
function reportWakeUps(methods: { get: Get }): void {
  const { get } = methods;
  methods.get = function (path, options) {
    if (options?.watch === undefined || !/^\/soak\/(lock|election)\//.test(path)) return get.call(this, path, options);
    // Ignore a watch restored from an expired session: its waiter has rejoined the queue by then.
    const session = this.session?.id;
    const { watch: inner } = options;
    const watch: WatchListener = (event) => {
      if (event.type === 'deleted' && this.session?.id === session) report({ kind: 'woken', path });
      inner(event);
    };
    return get.call(this, path, { ...options, watch });
  };
}

async function writeTwice(
  zk: Client,
  of: 'lock' | 'election',
  held: Held & { readonly token: bigint },
  pauseMs: number,
): Promise<void> {
  for (const ms of [pauseMs, 0]) {
    const zxid = await write(zk, `/soak/${of}-value`, held, held.token);
    report({ kind: 'write', of, token: held.token, zxid });
    await sleep(ms);
  }
}

async function hold(zk: Client) {
  await lock(zk, '/soak/lock').run((held) => writeTwice(zk, 'lock', held, 0), { signal: over.signal });
}

async function lead(zk: Client) {
  const term = await election(zk, '/soak/election').campaign({ signal: over.signal });
  try {
    await writeTwice(zk, 'election', term, 50);
  } finally {
    await term.resign();
  }
}

async function produce(jobs: Queue<string>, id: number): Promise<void> {
  for (let n = 0; !over.signal.aborted; n++) {
    const job = `${id}-${n}`;
    try {
      await jobs.put(job);
      report({ kind: 'put', job, isSure: true });
    } catch (error) {
      if (!ZkError.is(error)) reportError(error);
      report({ kind: 'put', job, isSure: false });
    }
    await sleep(1000 + Math.random() * 2000);
  }
}

/** Keeps consuming after the stop signal, until the queue is empty. */
async function consume(jobs: Queue<string>): Promise<void> {
  const end = new AbortController();
  const untilEmpty = async () => {
    await sleep(5000);
    while ((await jobs.size()) > 0) await sleep(500);
    end.abort();
  };
  over.signal.addEventListener('abort', () => void untilEmpty().catch(reportError), { once: true });
  for await (const message of jobs.consume({ signal: end.signal })) {
    await sleep(Math.random() * 20);
    try {
      await message.ack();
      report({ kind: 'acked', job: message.value });
    } catch (error) {
      if (!(error instanceof LostError) && !ZkError.is(error)) reportError(error);
      report({ kind: 'ack in doubt', job: message.value });
    }
  }
}

/** Passes the barrier once, with a guarded write after `enter` and another before `leave`. */
async function meet(zk: Client, members: DoubleBarrier, group: number, party: number): Promise<void> {
  const stay: Extract<Message, { kind: 'barrier' }> = {
    kind: 'barrier',
    group,
    party,
    arrived: now(),
    proofs: [],
    left: null,
  };
  const prove = async (inside: Entered) => {
    const from = now();
    await write(zk, '/soak/barrier-value', inside, party);
    stay.proofs.push({ from, to: now() });
  };
  try {
    const inside = await members.enter({ signal: over.signal });
    await prove(inside);
    await sleep(Math.random() * 50);
    await prove(inside);
    await inside.leave({ signal: over.signal });
    stay.left = now();
  } finally {
    report(stay);
  }
  await sleep(Math.random() * 100);
}
