// The most expensive forms of a multi.

import { int, text } from '../../harness/wire/jute.ts';
import { body, op } from '../../harness/wire/wire.ts';
import type { Part } from '../../harness/wire/wire.ts';
import type { Attacker } from './attacker.ts';
import { numbered } from './form.ts';
import type { Form } from './form.ts';

/** Creates a chain of 1,000 nested nodes, unless it exists. */
async function ladder(a: Attacker, top: string, step: string): Promise<void> {
  for (let from = 1; from < 1000; from += 250)
    await a.multi(250, op.create, (at) => body.create(`${top}${step.repeat(from + at)}`, null));
}

export const multis: readonly Form[] = [
  {
    what: '10,000 creates',
    run: ({ a, next }) => a.multi(10_000, op.create, (at) => body.create(numbered(`/many/${next()}x`)(at), null)),
  },
  {
    what: '10,000 setData',
    run: ({ a }) => a.multi(10_000, op.setData, (at) => body.setData(numbered('/flat/n')(at), Buffer.from('y'))),
  },
  {
    what: '10,000 deletes',
    before: ({ a }) => a.plant(10_000, numbered('/many/gone')),
    run: ({ a }) => a.multi(10_000, op.delete, (at) => body.pathVersion(numbered('/many/gone')(at))),
  },
  {
    what: '10,000 creates, and one that fails',
    run: ({ a }) => {
      const parts = Array.from({ length: 10_000 }, (_, at): Part => [
        op.create,
        body.create(numbered('/many/f')(at), null),
      ]);
      return a.request(op.multi, body.multi([...parts, [op.check, body.pathVersion('/nothing')]]));
    },
  },
  {
    what: '10,000 creates for all of 1,000 identities',
    before: ({ a }) => a.prove(990),
    run: ({ a }) => {
      const acl = [{ perms: 31, scheme: 'auth', id: '' }];
      return a.multi(10_000, op.create, (at) => body.create(numbered('/many/i')(at), null, 0, acl));
    },
  },
  {
    what: '5,000 creates and deletes below a node with a megabyte',
    run: ({ a }) => {
      const pair: Part[] = [
        [op.create, body.create('/megabyte/x', null)],
        [op.delete, body.pathVersion('/megabyte/x')],
      ];
      return a.request(op.multi, body.multi(Array.from({ length: 5000 }, () => pair).flat()));
    },
  },
  {
    what: 'a path of 600 levels under a recursive watch',
    before: ({ a }) => a.request(op.addWatch, Buffer.concat([body.path('/'), int(1)])),
    run: ({ a }) => a.multi(600, op.create, (at) => body.create('/d'.repeat(at + 1), null)),
  },
  {
    what: '450 setData a thousand levels deep, under a recursive watch of each level',
    before: async ({ a }) => {
      await ladder(a, '', '/w');
      await a.burst(1000, op.addWatch, (at) => Buffer.concat([text('/w'.repeat(at + 1)), int(1)]));
    },
    run: ({ a }) => a.multi(450, op.setData, () => body.setData('/w'.repeat(1000), null)),
  },
  {
    what: '450 setData a thousand levels deep, beside a quota',
    before: async ({ a }) => {
      await ladder(a, '', '/q');
      await ladder(a, '/zookeeper/quota', '/q');
      await a.request(op.create, body.create(`${'/q'.repeat(999)}/r`, null));
      const quota = `/zookeeper/quota${'/q'.repeat(1000)}`;
      await a.request(op.create, body.create(`${quota}/zookeeper_limits`, Buffer.from('count=-1,bytes=-1')));
      await a.request(op.create, body.create(`${quota}/zookeeper_stats`, null));
    },
    run: ({ a }) => a.multi(450, op.setData, () => body.setData(`${'/q'.repeat(999)}/r`, null)),
  },
  {
    what: '200 times a quota and its end over 100,000 nodes',
    before: async ({ a }) => {
      await a.request(op.create, body.create('/zookeeper/quota/flat', null));
      await a.request(
        op.create,
        body.create('/zookeeper/quota/flat/zookeeper_limits', Buffer.from('count=-1,bytes=-1')),
      );
      await a.request(op.create, body.create('/zookeeper/quota/flat/zookeeper_stats', null));
    },
    run: ({ a }) => {
      const stats = '/zookeeper/quota/flat/zookeeper_stats';
      const pair: Part[] = [
        [op.delete, body.pathVersion(stats)],
        [op.create, body.create(stats, null)],
      ];
      return a.request(op.multi, body.multi(Array.from({ length: 200 }, () => pair).flat()));
    },
  },
  {
    what: '60 of 10,000 parts that fail at the last, in one write',
    run: ({ a }) => {
      const parts = Array.from({ length: 10_000 }, (): Part => [op.check, body.pathVersion('/')]);
      return a.burst(60, op.multi, body.multi([...parts, [op.check, body.pathVersion('/nothing')]]));
    },
  },
];
