import { parseEnsembleConfig } from '@corral/protocol';
import { expect, it } from 'vitest';
import { Timeline } from './timeline.ts';

const configOf = (ids: readonly number[], observer?: number) =>
  parseEnsembleConfig(ids.map((id) => `server.${id}=h${id}:1:2${id === observer ? ':observer' : ''}`).join('\n'));

/** The status of server 1. */
const status = (leader: number | undefined, currentEpoch: number, synced: readonly number[] = []) => ({
  sid: 1,
  config: configOf([1, 2, 3]),
  leader,
  currentEpoch,
  learners: synced.map((sid) => ({ sid, isSynced: true })),
});

const story = ({ events }: Timeline) => events.map(({ time, kind, server }) => `${time} ${kind} ${server}`).reverse();

it('records each election once, also one that begins and ends between two samples', () => {
  const timeline = new Timeline(status(undefined, 0), 0);
  const samples = [status(3, 1), status(3, 1), status(3, 2), status(undefined, 2), status(undefined, 2), status(2, 3)];
  for (const [at, sample] of samples.entries()) timeline.sample(sample, at + 1);
  expect(story(timeline).join()).toBe('0 started 1,1 leaderFound 3,3 leaderFound 3,4 leaderLost 3,6 leaderFound 2');
  expect(timeline.events[0]).toMatchObject({ epoch: 3, previous: 3 });
});

it('on the leader, follows the learners and the configuration', () => {
  const timeline = new Timeline(status(1, 1, [2, 3]), 0);
  timeline.sample(status(1, 1, [2]), 1);
  timeline.surveyed([{ id: 3, state: 'serving' }], 2);
  timeline.sample(status(1, 1, [2, 3]), 3);
  timeline.sample({ ...status(1, 1, [2, 4]), config: configOf([1, 2, 4], 2) }, 4);
  expect(story(timeline).slice(2).join()).toBe('1 memberDown 3,3 memberUp 3,4 changed 2,4 removed 3,4 added 4');
});

it('on a follower, records only those changes of other members that it can date', () => {
  const timeline = new Timeline(status(3, 1), 0);
  for (const [time, state] of (['serving', 'not serving', 'not asked', 'unreachable'] as const).entries())
    timeline.surveyed([{ id: 2, state }], time);
  timeline.surveyed([{ id: 2, state: 'serving' }], 3_600_000);
  expect(story(timeline).slice(2)).toEqual(['3 memberDown 2']);
});

it('records the outage of a standalone server', () => {
  const timeline = new Timeline(undefined, 0);
  for (const [time, state] of (['serving', 'unreachable', 'not serving', 'serving'] as const).entries())
    timeline.surveyedStandalone({ state }, time);
  expect(story(timeline).slice(1)).toEqual(['1 memberDown null', '3 memberUp null']);
});

it('keeps the newest 100 events', () => {
  const timeline = new Timeline(status(3, 0), 0);
  for (let epoch = 1; epoch <= 150; epoch++) timeline.sample(status(3, epoch), epoch);
  expect([timeline.events.length, timeline.events[0].epoch]).toEqual([100, 150]);
});

const interruptedBy = (cause: string) =>
  ({ cause, pausedMs: 1200, connections: 3, kept: 2, resubmitted: 1, closedFor: undefined }) as const;

it('tells of each interruption once, also if the same leader goes on in the same epoch', () => {
  const timeline = new Timeline(status(3, 1), 0);
  const [first, second] = ['quorum lost: too few', 'a rare reason'].map(interruptedBy);
  timeline.sample({ ...status(2, 2), interruption: first }, 1);
  timeline.sample({ ...status(2, 2), interruption: first }, 2);
  timeline.sample({ ...status(2, 2), interruption: second }, 3);
  expect(story(timeline).slice(2)).toEqual(['1 leaderFound 2', '3 leaderFound 2']);
  expect(timeline.events.slice(0, 2).map(({ interruption }) => interruption)).toEqual([
    { ...second, cause: 'other', detail: 'a rare reason' },
    { ...first, cause: 'quorumLost', detail: 'quorum lost: too few' },
  ]);
});
