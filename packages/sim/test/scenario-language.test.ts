// Syntax errors and failures in the scenario language.

import { expect, test } from 'vitest';
import { runScenario } from '@corral/sim';

const run = (...lines: string[]) => runScenario(['# A story.', ...lines].join('\n'));

test.each([
  [['boot A B C', 'elekt C'], /line 3: there is no command "elekt"; there are boot, .*elect/],
  [['boot A B C', 'cut A-B'], /line 3: "cut A-B" is not understood; write\n {2}cut A\|BC/],
  [['boot A B C', 'hold A->B PROPOSL'], /line 3: .*there is no packet PROPOSL; there are .*PROPOSAL/],
  [['boot A B C', 'crash A after 1 renam'], /line 3: .*the disk has no operation renam; there are .*rename/],
  [['boot B A'], /line 2: .*servers are named A, B, C/],
  [['boot A B C with ticks=3'], /line 2: there is no setting ticks; there are .*tickMs/],
  [['for k in 1..3', 'boot A B C'], /line 2: "for k in 1..3" has no "end"/],
  [['end'], /line 2: "end" without a "for"/],
  [['boot A B C', 'run $ms'], /line 3: "\$ms" is not inside a loop over ms/],
  [['boot A B C', 'for k in 1..3', 'kill A', 'end'], /line 3: .*put "boot" inside the loop/],
  [['for k in crash points', 'boot A B C', 'crash A after 3 any', 'end'], /line 2: the loop never uses \$k/],
  [['boot A B C with apache=8'], /line 2: apache=8 names a server that is not booted/],
  [['boot A B C joiners D with apache=1'], /line 2: .*cannot be reconfigured/],
  [['elect C'], /line 2: "elect C" before "boot"/],
])('a script with a mistake is refused with its line and what is allowed: %j', (lines, message) => {
  expect(() => run(...lines)).toThrow(message);
});

test('a script without a leading comment is refused', () => {
  expect(() => runScenario('boot A B C')).toThrow('line 1: a scenario begins with a comment (#) that describes it');
});

test('a failed expectation reports its line and the state of the servers', () => {
  const { failure, transcript } = run('boot A B C', 'elect C', 'settle', 'expect B leading');
  expect(failure).toMatch(/^line 5: expectation not met: A following, .*C leading/);
  expect(transcript).toContain('FAILED');
});

test('a loop reports one line per iteration, and names the one that fails', () => {
  const { failure, transcript } = run(
    'for server in A B',
    'boot A B C',
    'elect C',
    'settle',
    'expect no x in $server',
    'end',
  );
  expect(failure).toBeUndefined();
  expect(transcript.split('\n').filter((line) => line.startsWith('server='))).toHaveLength(2);
  const broken = run('for server in A C', 'boot A B C', 'elect C', 'settle', 'expect $server following', 'end');
  expect(broken.failure).toMatch(/^line 6: server=C: /);
});

test('two runs of a script give the same transcript', () => {
  const script = ['boot A B C with seed=5', 'elect C', 'puts 5 @C', 'power B', 'start B', 'settle'];
  expect(run(...script).transcript).toBe(run(...script).transcript);
});

test('a refusal is named', () => {
  expect(run('boot A B C', 'settle', 'reconfig remove A').failure).toMatch(/ReconfigDisabled; .*with reconfig=1/);
});
