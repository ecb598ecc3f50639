import { expect, test } from 'vitest';
import { Lab } from './lab.ts';

test('a rewound run replays identically', () => {
  const lab = new Lab();
  lab.do('elect C');
  lab.do('put x=1 @C');
  lab.until(({ servers }) => servers.every(({ isServing }) => isServing));
  const { checkpoint, state } = lab;
  expect(state).toMatchObject({ violation: undefined, decided: '1.2' });
  const cutOff = (): unknown => [
    lab.do('cut C|AB'),
    lab.until(({ servers }) => servers.filter(({ epoch }) => epoch === 2).length === 2),
    lab.state,
  ];
  const first = cutOff();
  // C has not noticed the partition yet, but cannot commit.
  expect(lab.state.servers.map(({ role, epoch }) => `${role} ${epoch}`)).toEqual([
    'following 2',
    'leading 2',
    'leading 1',
  ]);
  lab.back(checkpoint);
  expect(lab.state).toEqual(state);
  expect(cutOff()).toEqual(first);
});

test('steps return transcript lines, and failed expectations are reported', () => {
  const lab = new Lab('boot A B C');
  const lines: string[] = [];
  while (!lines.includes('C leads epoch 1')) lines.push(...lab.step());
  expect(lines).toContain('C>A LEADERINFO 1');
  expect(lab.do('expect A leading within 1s').at(-1)).toMatch(/^expectation not met within 1000 ms: A following/);
  expect(() => lab.do('elct A')).toThrow(/^there is no command "elct"; there are boot, /);
  expect(() => new Lab('three servers')).toThrow('write boot A B C');
});
