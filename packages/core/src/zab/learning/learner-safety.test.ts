// A learner refuses these packets, whoever sends them.

import { ProtocolError, zxidOf } from '@corral/protocol';
import type { Epoch, Zxid } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { checkAnnounced, isOnlyProposed, checkKeepsCommitted } from './learner-safety.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';

const at = (accepted: number, current: number): MemberState =>
  ({ epochs: { accepted, current } }) as unknown as MemberState;

describe('an announced epoch', () => {
  test.each([
    ['the next one', 5, 5, 6],
    ['the one that was promised', 5, 5, 5],
    ['one that voters have claimed', 9000, 5, 10_050],
    ['one of an ensemble that went on for long without this server', 5, 5, 60_000],
    ['any, by a server that has promised nothing and has no history', 0, 0, 2_000_000],
  ])('is accepted: %s', (_, accepted, current, epoch) => {
    expect(() => checkAnnounced(at(accepted, current), epoch as Epoch)).not.toThrow();
  });

  test.each([
    ['an earlier one', 5, 5, 4],
    ['one that would use all of them up', 5, 5, 2 ** 21 - 1],
    ['one as far beyond again', 65_000, 5, 130_000],
  ])('is refused: %s', (_, accepted, current, epoch) => {
    expect(() => checkAnnounced(at(accepted, current), epoch as Epoch)).toThrow(ProtocolError);
  });
});

test('a leader that lacks committed transactions is rejected, and the server keeps running', () => {
  const reported: string[] = [];
  const repeated = { write: (_: number, kind: string) => void reported.push(kind) };
  const parts = { local: { history: { committed: 7, committedTxn: 7 }, repeated, now: 0 } } as unknown as RoleParts;
  checkKeepsCommitted(parts, 3, 7 as Zxid);
  expect(reported).toEqual([]);
  expect(() => checkKeepsCommitted(parts, 3, 6 as Zxid)).toThrow(ProtocolError);
  expect(reported).toEqual([expect.stringContaining('the leader lacks committed transactions')]);
});

test.each([
  ['a proposal that is still open', zxidOf(3, 8), true],
  ['the last decision', zxidOf(3, 7), false],
  ['a proposal of an earlier epoch, which the leader has taken over', zxidOf(2, 9), false],
])('the configuration in NEWLEADER: %s', (_, version, isOpen) => {
  expect(isOnlyProposed(version, 3 as Epoch, zxidOf(3, 7))).toBe(isOpen);
});

test('the first configuration of an ensemble is in no log, and needs no commit', () => {
  expect(isOnlyProposed(zxidOf(1, 0), 1 as Epoch, zxidOf(0, 0))).toBe(false);
});
