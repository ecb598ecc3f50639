import { expect, test } from 'vitest';
import { plainKnobs } from '../knobs/knobs.ts';
import { readBoot } from '../scenario/boot.ts';
import { execute } from '../scenario/commands.ts';
import { openStage } from '../scenario/stage.ts';

function play(script: string, isRecorded = true) {
  const [boot, ...statements] = script.split('; ');
  const stage = openStage(readBoot(boot, 0, plainKnobs)!);
  const packets = isRecorded ? stage.recordPackets().packets : [];
  for (const statement of statements) execute(stage, statement);
  return { packets, trace: stage.cluster.trace.value };
}

const write = 'boot A B C; settle; connect @A; run 5ms; put x=1 @A';

test('a write is a request, the three phases and a reply', () => {
  const { packets } = play(write);
  const first = packets.findIndex(({ name }) => name === 'create');
  const listed = packets.slice(first).filter(({ from, to }) => from !== 'B' && to !== 'B');
  expect(listed.map(({ from, to, name, summary, phase }) => `${from}>${to} ${name} ${summary}: ${phase}`)).toEqual([
    '@A>A create x=1: request',
    'A>C REQUEST create x=1: request',
    'C>A PROPOSAL 1.2 x=1: prepare',
    'A>C ACK 1.2: accept',
    'C>A COMMIT 1.2: decide',
    'A>@A reply ok: request',
  ]);
  expect(listed.map(({ sent, delivered }) => delivered! - sent)).toEqual([1, 1, 1, 1, 1, 1]);
  expect([...listed[3].bytes]).toEqual([0, 0, 0, 3, 0, 0, 0, 1, 0, 0, 0, 2, 255, 255, 255, 255, 255, 255, 255, 255]);
});

test('the record does not change the run', () => {
  expect(play(write).trace).toBe(play(write, false).trace);
});

test('a packet that is held is under way, and is lost with its connection', () => {
  const held = `${write}; hold C->B PROPOSAL; put x=2 @A`;
  const fate = (script: string) => play(script).packets.findLast(({ to, name }) => to === 'B' && name === 'PROPOSAL')!;
  expect(fate(held)).toMatchObject({ summary: '1.3 x=2', delivered: undefined, lost: undefined });
  expect(fate(`${held}; reset B|C`)).toMatchObject({ delivered: undefined, lost: expect.any(Number) });
});

test('snapshots, packets that arrive in pieces, and garbage are recorded too', () => {
  const { packets } = play(
    'boot A B C with commitLogCount=1 splitDelivery=50; settle; kill A; puts 3 @C; start A; settle; rogue A garbage on quorum; run 1s',
  );
  expect(packets.find(({ name }) => name === 'snapshot')).toMatchObject({ to: 'A', delivered: expect.any(Number) });
  expect(packets.filter(({ name }) => name === 'unknown')).toHaveLength(1);
});
