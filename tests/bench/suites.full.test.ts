// Every benchmark at its smallest size: whether it reaches its last figure, not how fast it is.

import { expect, test } from 'vitest';
import { tempDir } from '../harness/fixtures.ts';
import { program } from '../harness/places.ts';
import { run } from '../harness/process.ts';

/** A missed goal sets the exit code, so only the output counts. A `+` stands for a space inside an argument. */
function bench(line: string): Promise<string> {
  const args = line.split(' ').map((arg) => arg.replace('+', ' '));
  return run(process.execPath, [program('bench/main.ts'), ...args], { cwd: tempDir(), allowFailure: true });
}

const runs: [line: string, last: RegExp][] = [
  ['--quick --only get+64x1', /get 64x1: [\d.]+ times Apache's CPU time, baseline \d/],
  ['compare --quick --tls --only get --servers corral,canned', /canned +get[^]*### Latency/],
  ['compare --ensemble 3 --only life,failover --rounds 1 --kills 1 --znodes 99 --servers corral', /500 ms, s \| \d/],
  ['after-writes --rounds 1 --seconds 0.2', /set 1x1, apache \| \d/],
  ['aging --gib 0.1', /No server halted[^]*\| 3 \| \d/],
  ['api --nodes 100 --rounds 1', /verify the log +\d/],
  ['busy-day --scale 0.01 --seconds 0.3 --requests 1 --rate 300', /sync, Apache \| \d[^]*a restart \| \d.* \| \d/],
  ['busy-day --tls --scale 0.01 --seconds 0.3 --requests 1 --rate 300 --servers corral', /Lost sessions: 0/],
  [
    'busy-day --neighbors --scale 0.01 --seconds 0.3 --requests 1 --rate 300 --servers corral',
    /large writes( \| 0 \/ –){4}.*\n\| watch leak( \| 0 \/ –){4}/,
  ],
  ['changes --rounds 1 --seconds 0.2', /stalled readers \| \d/],
  ['clients --rounds 1 --seconds 1 --only corral', /create \| 1000 \| corral \| \d/],
  ['console --rounds 1 --seconds 1 --starts 1', /first paint \| \d[^]*two tabs\W+\d/],
  ['explorer --events 200 --rewind 50', /events again +\d/],
  [
    'failover --rounds 1 --voters 3 --together 3 --faults leader-dark,follower-slow',
    /follower-slow, 3, etcd \| 1 \| \d/,
  ],
  ['kerberos --logins 10 --rounds 1', /p99 of a write: \d/],
  ['history --txns 1000 --rounds 1', /get --at TIME \| 1,000 \| \d/],
  ['history-search --mb 2', /history --data-dir \| \d/],
  ['long-link --rounds 1 --seconds 0.15', /1,000 in flight \| \d/],
  ['memory --scale 0.01 --wait 1 --only grow', /58 kB \| \d+/],
  [
    'backlog --rounds 1 --seconds 0.2 --warmup 0 --backlogs 1000 --consumers 1 --waiters 10',
    /backlog 1,000 \| \d[^]*10 waiters \| \d/,
  ],
  ['recipes --rounds 1 --warmup 0.1', /Apache \| 8 \| \d[^]*TestingCluster\(3\)` \| \d/],
  ['sessions --sessions 10 --rounds 1', /filter=nobody\n +request: median \d/],
  ['sizing --nodes 10 --sessions 100 --secure 10 --wait 0 --watches 10000', /10000 watches: \d+ MB/],
  ['start-times --rounds 1', /virtual time +ready \d/],
  ['trace-picture --out .', /^trace\.zh-CN\.svg$/m],
  ['tracing --rounds 1 --scale 0.01', /writes, 32 at a time\W+\d/],
  ['tree --nodes 2000 --children 100 --ephemerals 100 --bursts 3', /to a learner +\d/],
  ['wide --scale 0.01 --inputs large', /^\| queue\.size \| \d[^]*^\| lock \| .*Curator[^]*every row ran/m],
];

test.each(runs)('npm run bench -- %s', async (line, last) => {
  const output = await bench(line);
  expect(output).toMatch(last);
  expect(output).not.toMatch(/^\s+at /m);
});

test('every suite in the help runs above, and an unknown one is refused', async () => {
  const listed = (await bench('--help')).match(/(?<=^ {2})\w\S+/gm);
  expect(new Set(listed)).toEqual(new Set(runs.flatMap(([line]) => /^\w\S+/.exec(line) ?? [])));
  expect(await bench('constructor')).toContain('unknown suite: constructor');
});
