import type { SessionId } from '@corral/protocol';
import { expect, it } from 'vitest';
import { emptyNode } from '../writer/requests.ts';
import { choose } from './choice.ts';
import type { Overrides } from './choice.ts';
import { rules } from './rules.ts';
import { RunTracker } from './runs.ts';

/**
 * Decides on a restore of /a. A step of the story is a session and the paths that it deletes at once, `+SECONDS`,
 * `restored` for the last run, or `recreated` for /a. The deletes have the zxids 1, 2, 3 and so on.
 */
function decide(story: string, overrides: Overrides) {
  const tracker = new RunTracker('/a', overrides.deletion);
  let zxid = 0;
  let now = 0;
  let pathExists = true;
  for (const step of story.split(', ')) {
    const [word, ...paths] = step.split(' ');
    if (word.startsWith('+')) now += 1000 * Number(word);
    if (word === 'restored') Object.assign([...tracker.runs].at(-1)!, { wasRestored: true, missing: 0 });
    if (word === 'restored' || word === 'recreated') pathExists = true;
    for (const path of paths) {
      const txn = {
        previous: zxid,
        zxid: ++zxid,
        time: now,
        session: BigInt(word) as SessionId,
        cause: 'request',
      } as const;
      tracker.deleted({ txn, op: 'delete', path, before: { ...emptyNode, czxid: 0 }, after: undefined }).run.missing++;
      pathExists &&= path !== '/a';
    }
  }
  return choose({ runs: [...tracker.runs], pathExists, now }, overrides);
}

const item = (number: number): string => `/a/q/n-${String(number).padStart(10, '0')}`;
const tenItems = Array.from({ length: 10 }, (_, at) => item(at));
const subtree = '1 /a/b/x /a/b';

/** The rule, the story, the last zxid of the run that is taken, and the user's options. */
const cases: [string, string, number | 'asks', Overrides?][] = [
  ['no candidate', '1 /a/leaf', 'asks'],
  ['no candidate', `1 /a, recreated, 2 ${tenItems.join(' ')}`, 'asks'],
  ['several sessions', `${subtree}, 2 /a/c/x /a/c`, 'asks'],
  ['path deleted too', `2 /a/x /a, recreated, ${subtree}`, 'asks'],
  ['clear', `2 /a/x /a, recreated, +3601, ${subtree}`, 4],
  ['newer restore', `${subtree}, 2 /a/c/x /a/c, restored`, 'asks'],
  ['later delete', `${subtree}, 2 /a/leaf`, 'asks'],
  ['clear', `${subtree}, 2 ${item(0)}`, 2],
  ['consumed', `1 ${item(0)}/x ${item(0)}`, 'asks'],
  ['merged', [subtree, ...tenItems.map((path) => `+60, 1 ${path}`)].join(', '), 'asks'],
  ['old', `${subtree}, +3601`, 'asks'],
  ['old', '1 /a/x /a, recreated, +3601', 'asks'],
  ['old', `1 /a/leaf, +60, ${subtree}, +3601`, 'asks'],
  ['clear', `${subtree}, +3600`, 2],
  ['clear', '1 /a/x /a, +80000', 2],
  ['clear', `${subtree}, restored, +3601`, 2],
  ['clear', `${subtree}, +3601`, 2, { deletion: 1 }],
  ['clear', `${subtree}, +3601`, 2, { include: ['0x1'] }],
  ['clear', `${subtree}, +3601`, 2, { since: 0 }],
  ['other parts', '1 /a/x, +60, 1 /a/y /a', 3],
  ['other parts', '1 /a/x /a/y, 2 /a', 3],
  ['clear', '1 /a/x /a/y, 2 /a', 3, { exclude: ['0x1'] }],
  ['bare parent', '1 /a/x, 2 /a/y, 3 /a', 'asks'],
  ['bare parent', '1 /a/x, 2 /a', 'asks', { since: 0 }],
  ['bare parent', `1 ${item(0)}, 2 /a`, 'asks'],
  ['bare parent', '1 /a/x /a, recreated, 2 /a', 'asks'],
  ['clear', '1 /a', 1],
  ['clear', '0 /a/expired, 1 /a', 2],
  ['clear', '1 /a/x, 2 /a, restored', 2],
  ['clear', '1 /a/x, 2 /a', 2, { deletion: 2 }],
  ['clear', '1 /a/x, 2 /a/y /a', 3],
];

for (const [name, story, outcome, overrides = {}] of cases)
  it(`the rule "${name}" decides after ${story} with ${JSON.stringify(overrides)}`, () => {
    const { rule, main } = decide(story, overrides);
    expect([rule?.name, main?.last.zxid ?? 'asks']).toEqual([name, outcome]);
  });

it('every rule has a case', () => {
  expect(rules.filter(({ name }) => !cases.some(([tested]) => tested === name))).toEqual([]);
});

it('`unconsumed` spares older, newer, consumed and excluded deletes', () => {
  const story = `1 /a/u, 2 /a/v, 3 ${item(0)}, 4 /a/x, 5 /a/y, 6 /a/z`;
  const { ranges } = decide(story, { include: ['unconsumed:0x2-0x5'], exclude: ['0x4', 'all'] });
  const reverted = [1, 2, 3, 4, 5, 6].filter((zxid) => {
    const txn = { zxid, previous: zxid - 1, time: 0, session: BigInt(zxid) as SessionId, cause: 'request' } as const;
    return ranges.of({ first: txn, last: txn })[0].isReverted;
  });
  expect(reverted).toEqual([2, 5]);
});
