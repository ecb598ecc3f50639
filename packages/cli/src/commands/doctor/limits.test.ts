import { expect, it } from 'vitest';
import { limitFindings, sequenceFindings } from './limits.ts';

const statAfter = (creates: number) => ({ cversion: (2 * creates - 3) | 0, numChildren: 3 });

it('warns from 80 % of a sequence counter, when the cversion of a Stat is already negative', () => {
  const threshold = Math.ceil(0.8 * 2 ** 31);
  expect(sequenceFindings('/q', statAfter(threshold - 1))).toEqual([]);
  expect(sequenceFindings('/q', statAfter(threshold))).toMatchObject([
    { level: 'warning', text: 'the sequence counter of /q has used 80 % of its range' },
  ]);
});

it('reports the metrics of the servers that have them', () => {
  const servers = {
    a: { history_reach_seconds: 90_000, sequence_used_percent: 91 },
    b: { history_reach_seconds: 130 },
    apache: {},
  };
  expect(limitFindings(new Map(Object.entries(servers))).map(({ text }) => text)).toEqual([
    'the history reaches back 25 hours, on one server only 2 minutes',
    'the sequence counter of a node has used 91 % of its range',
  ]);
  expect(limitFindings(new Map([['apache', {}]]))).toEqual([]);
});
