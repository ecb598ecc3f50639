import { expect, test } from 'vitest';
import type { Client } from './client.ts';
import { FairReads } from './fair-reads.ts';

const [fresh, resume] = ['\0'.repeat(49), `${'\0'.repeat(20)}session!${'\0'.repeat(21)}`];

function setUp() {
  const served: string[] = [];
  const slices: (() => void)[] = [];
  let watches = 0;
  const reads = new FairReads(
    {
      received(_, bytes, start, end) {
        served.push(Buffer.from(bytes.subarray(start, end)).toString());
        watches += served.at(-1)!.split('new watch').length - 1;
        return served.at(-1)!.startsWith('list') ? 500_000 : 50;
      },
      newWatches: () => watches,
    },
    { slice: () => new Promise((grant) => slices.push(grant)) },
  );
  const open = (id: number) => {
    const client = { link: { id } } as Client;
    reads.opened(client);
    const send = (...texts: string[]) => {
      for (const text of texts) {
        const shared = Buffer.from(`..${text}..`);
        reads.received(client, shared, 2, shared.length - 2);
        shared.fill(0);
      }
      return served.splice(0);
    };
    return { send, close: () => (reads.release(client), served.splice(0)) };
  };
  const slice = async () => {
    slices.shift()!();
    await Promise.resolve();
    return served.splice(0);
  };
  return { open, slice };
}

test('a resumed session and its watches wait for slices, while a new session does not', async () => {
  const { open, slice } = setUp();
  const { send } = open(0);
  expect(send(resume, 'auth')).toEqual([]);
  expect(open(1).send(fresh, 'get')).toEqual([fresh, 'get']);
  expect(await slice()).toEqual([`${resume}auth`]);
  expect(send('watches')).toEqual([]);
  expect(await slice()).toEqual(['watches']);
  expect(send('get')).toEqual(['get']);
});

test('the request after an expensive one waits for a slice', async () => {
  const { open, slice } = setUp();
  const { send } = open(0);
  expect(send(fresh, 'list', 'list')).toEqual([fresh, 'list']);
  expect(await slice()).toEqual(['list']);
  expect(send('a', 'b')).toEqual([]);
  expect(await slice()).toEqual(['ab']);
  expect(send('c')).toEqual(['c']);
});

test('a pipeline of new watches makes the next input wait for a slice, and no other pipeline does', async () => {
  const { open, slice } = setUp();
  const { send } = open(0);
  const [renewals, watches] = ['renewed watch, '.repeat(100), 'new watch, '.repeat(100)];
  const mixed = renewals + 'new watch, '.repeat(10);
  expect(send(fresh, renewals, mixed, watches, watches)).toEqual([fresh, renewals, mixed, watches]);
  expect(await slice()).toEqual([watches]);
  expect(send('get')).toEqual([]);
  expect(await slice()).toEqual(['get']);
  expect(send('get')).toEqual(['get']);
});

test('held input is bounded', async () => {
  const { open, slice } = setUp();
  const long = 'x'.repeat(20_000);
  expect(open(0).send(resume, long)).toEqual([resume + long]);
  expect(await slice()).toEqual([]);
});

test('a close delivers the held input, and not to the next connection with that id', async () => {
  const { open, slice } = setUp();
  const first = open(0);
  first.send(fresh, 'list', 'closeSession');
  expect(first.close()).toEqual(['closeSession']);
  expect(open(0).send(resume)).toEqual([]);
  expect([await slice(), await slice()]).toEqual([[], [resume]]);
});
