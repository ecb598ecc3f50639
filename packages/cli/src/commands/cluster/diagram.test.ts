// Diagrams of scenarios and of decisions. The slider is tested in a browser, by tests/browser/diagrams.full.test.ts.

import { recordScenario, runScenario } from '@corral/sim';
import { describe, expect, it } from 'vitest';
import type { DecisionAnswer } from './decision.ts';
import { decisionDiagram } from './decision-diagram.ts';
import type { Diagram } from '../../diagram/diagram.ts';
import { diagramPage } from '../../diagram/page.ts';
import { scenarioDiagram, stepsMax } from '../../diagram/scenario.ts';

const scenario = (...lines: string[]): string => ['# A story.', 'boot A B C', 'elect C', 'settle', ...lines].join('\n');
const drawn = (text: string, limit = stepsMax): Diagram => scenarioDiagram('title', recordScenario(text, limit));
const reported = ({ lanes, steps }: Diagram): string[] =>
  steps.map(({ phase, lane, text, arrows }) => {
    const ends = arrows.map(({ to, arrival }) => lanes[to].at(-1)! + (typeof arrival === 'string' ? '?' : ''));
    return `${phase} ${lanes[lane!]?.at(-1)}>${ends.sort().join('')} ${text}`;
  });

describe('the diagram of a scenario', () => {
  it('shows a write as prepare, accept and decide, and changes nothing in the run', () => {
    const text = scenario('put x=1 @C', 'settle');
    const diagram = drawn(text);
    const write = reported(diagram).filter((line) => line.includes(' 1.2'));
    expect(write[0]).toBe('prepare C>AB PROPOSAL 1.2 x=1');
    expect(write.slice(1).sort()).toEqual(['accept A>C ACK 1.2', 'accept B>C ACK 1.2', 'decide C>AB COMMIT 1.2']);
    expect(
      diagram.steps.every(({ arrows }, at) =>
        arrows.every(({ arrival }) => typeof arrival === 'string' || arrival >= at),
      ),
    ).toBe(true);
    expect(recordScenario(text, stepsMax)).toMatchObject(runScenario(text));
  });

  it('shows packets that never arrive, and a failure', () => {
    const diagram = drawn(scenario('connect @C', 'cut C|AB', 'ask put x=1 @C', 'await C logs x=1', 'expect x=1 in A'));
    expect(reported(diagram)).toContain('prepare C>A?B? PROPOSAL 1.2 x=1');
    expect(diagram.remarks.join()).toContain('FAILED: line 9');
  });

  it('opens at the commit of the first write, or at the end of a failed run', () => {
    const { steps, opening } = drawn(scenario('put x=1 @A', 'put y=1 @A'));
    expect(steps[opening!].text).toBe('COMMIT 1.2');
    expect(drawn(scenario('put x=1 @A', 'expect x=2 in A')).opening).toBeUndefined();
  });

  it('is bounded, and says how much it leaves out', () => {
    const diagram = drawn(scenario('puts 100'), 150);
    expect(diagram.steps.length).toBeLessThanOrEqual(150);
    expect(diagram.remarks.join()).toMatch(/the last \d{3} packets and other steps are left out/);
  });

  it('draws the last of several ensembles', () => {
    const { remarks, lanes } = drawn('# Loop.\nfor k in 1..2\nboot A B C\nsettle\nend\nboot A B C D\nsettle');
    expect(remarks.join()).toContain('3 ensembles');
    expect(lanes).toHaveLength(4);
  });
});

describe('the diagram of a decision', () => {
  const accepted = (accepted_by: number, at: number) => ({ accepted_by, at, after_ms: at - 100 });
  const answer: DecisionAnswer = {
    zxid: '0x100000002',
    asked_server: 3,
    prepare: { proposed_by: 3, at: 100 },
    accept: [accepted(3, 101), accepted(1, 102), accepted(2, 109)],
    decide: { at: 102, after_ms: 2 },
  };

  it('orders the steps by time, with a late ACK after the commit', () => {
    const diagram = decisionDiagram('/a', answer);
    expect(reported(diagram).map((line) => line.split(' ', 2).join(' '))).toEqual([
      'prepare 3>12',
      'accept 3>',
      'accept 1>3',
      'decide 3>12',
      'accept 2>3',
    ]);
    expect(diagram.steps.at(-1)!.time).toBe('+9 ms');
  });

  it('draws no arrows without a record of the proposal', () => {
    expect(decisionDiagram('/a', { ...answer, prepare: null }).steps.flatMap(({ arrows }) => arrows)).toEqual([]);
  });

  it('shows hostile names as text, and stays small whatever the server answers', () => {
    const name = `"></title></svg><script>alert(1)</script>\u202e\u0007${'x'.repeat(100_000)}`;
    const accept = Array.from({ length: 10_000 }, (_, at) => accepted(at === 0 ? (name as never) : at, 101));
    const hostile = { ...answer, zxid: name, accept };
    const page = diagramPage((localize) => decisionDiagram(name, hostile, localize));
    expect(decisionDiagram(name, hostile).lanes).toHaveLength(16);
    expect(page.match(/<script|<\/title|<\/svg/g)).toEqual(['</title', '</svg', '</svg', '</svg', '</svg', '<script']);
    expect(page).toContain('\\u202e\\u0007');
    expect(page).not.toContain('\u202e');
    expect(page.length).toBeLessThan(400_000);
  });
});
