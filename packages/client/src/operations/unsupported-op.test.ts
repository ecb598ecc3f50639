// Servers before 3.6 have no persistent watches, so the client emulates them. Servers before 3.5 have no containers,
// and no Stat in a create reply.

import { errorCodes } from '@corral/protocol';
import { describe, expect, it } from 'vitest';
import { FakeTree } from '../testing/fake-tree.ts';
import { rejection, setUp } from '../testing/setup.ts';
import type { WatchStream } from '../watches/watch-stream.ts';

describe('creating on an old server', () => {
  async function setUp34() {
    const setup = await setUpOld();
    setup.tree.unknown.add('create2').add('createContainer').add('createTTL');
    return setup;
  }

  it('tries create2 only once per session', async () => {
    const { client, ensemble, clock, log } = await setUp34();
    const making = client.create('/n-', 'x', { mode: 'ephemeralSequential' });
    await clock.advance(1000);
    const { path, stat } = await making;
    expect(stat).toMatchObject({ ephemeral: true, ephemeralOwner: 1n, dataLength: 1, version: 0, ctimeMs: NaN });
    expect(stat.czxid).toBe((await client.exists(path))!.czxid);
    await client.create('/m');
    expect(ensemble.links.map(({ ops }) => ops.filter((op) => op.startsWith('create')))).toEqual([
      ['create2'],
      ['create', 'create'],
    ]);
    expect(log.slice(2)).toEqual(['suspended', 'connected']);
  });

  it('holds back calls until it knows whether the server disconnects', async () => {
    const { client, tree, ensemble, clock } = await setUp34();
    tree.disconnect = (link) => {
      link.isUnresponsive = true;
      clock.after(5, () => link.fail());
    };
    const making = client.create('/n', 'x');
    await clock.advance(1000);
    expect((await making).path).toBe('/n');
    expect(ensemble.links.map(({ ops }) => ops)).toEqual([
      ['create2', 'ping'],
      ['exists', 'create'],
    ]);
  });

  it.each(['answers a ping before it closes', 'closes'])(
    'survives an out-of-order Unimplemented from a server that %s',
    async (how) => {
      const { client, tree, ensemble, clock } = await setUp34();
      const { link } = ensemble;
      ensemble.handler = (received, from) => void (from === link || tree.handler(received, from));
      const calls = Promise.all([client.exists('/'), client.create('/a'), client.create('/b')]);
      await clock.settle();
      link.isUnresponsive = how === 'closes';
      link.raw(link.received[1].xid, errorCodes.Unimplemented, undefined, -1n);
      await clock.settle();
      const later = client.set('/', 'x');
      clock.after(5, () => link.fail());
      await Promise.all([calls, later, clock.advance(1000)]);
      expect(link.ops).toEqual(['exists', 'create2', 'create2', 'ping']);
      expect(tree.paths).toEqual(['/app', '/app/a', '/app/b']);
    },
  );

  it('continues on the same connection if the server keeps it open', async () => {
    const { client, tree, ensemble, clock } = await setUp34();
    tree.disconnect = () => undefined;
    const making = client.create('/n', 'x');
    await clock.settle();
    expect((await making).path).toBe('/n');
    expect(ensemble.links.map(({ ops }) => ops)).toEqual([['create2', 'ping', 'exists', 'create']]);
  });

  it('creates missing parents as persistent nodes', async () => {
    const { client, tree, clock } = await setUp34();
    const making = client.create('/a/b/c', 'x', { parents: 'container' });
    await clock.advance(1000);
    expect((await making).stat.dataLength).toBe(1);
    expect([tree.paths, tree.containers.size]).toEqual([['/app', '/app/a', '/app/a/b', '/app/a/b/c'], 0]);
  });

  it('repeats a transaction with the older create', async () => {
    const { client, tree, clock } = await setUp34();
    await Promise.all([client.multi().create('/a').create('/a/b').commit(), clock.advance(1000)]);
    expect(tree.paths).toEqual(['/app', '/app/a', '/app/a/b']);
  });

  it('fails for a container, which has no fallback', async () => {
    const { client, clock } = await setUp34();
    const container = client.create('/c', '', { mode: 'container' });
    expect(await rejection(container)).toMatchObject({ code: 'Unimplemented' });
    await clock.advance(1000);
    const multi = client.multi().create('/a').create('/c', '', { mode: 'container' }).commit();
    expect(await rejection(multi)).toMatchObject({ code: 'MarshallingError' });
  });
});

async function setUpOld() {
  const setup = await setUp({ address: 'a:1/app' });
  const tree = new FakeTree();
  tree.unknown.add('addWatch').add('setWatches2').add('removeWatches');
  tree.write('/app', '');
  setup.ensemble.handler = tree.handler;
  return { ...setup, tree };
}

function collect(stream: WatchStream): string[] {
  const seen: string[] = [];
  void (async () => {
    for await (const { type, path } of stream) seen.push(`${type} ${path}`);
  })();
  return seen;
}

describe('a watch stream on an old server', () => {
  it('reports changes of a node and its list of children', async () => {
    const { client, tree, clock } = await setUpOld();
    const stream = client.watch('/a', { coalesce: false });
    const seen = collect(stream);
    await clock.advance(1000);
    await stream.ready;
    for (const [path, data] of [
      ['/app/a', '1'],
      ['/app/a', '2'],
      ['/app/a/b', ''],
      ['/app/a/b', 'changed'],
      ['/app/a/b', null],
      ['/app/a', null],
      ['/app/a', 'again'],
    ] as const) {
      tree.write(path, data);
      await clock.settle();
    }
    expect(seen).toEqual(['created /a', 'changed /a', 'children /a', 'children /a', 'deleted /a', 'created /a']);
  });

  it('reports changes in a subtree', async () => {
    const { client, tree, clock } = await setUpOld();
    tree.write('/app/old', '');
    const stream = client.watch('/', { recursive: true, coalesce: false });
    const seen = collect(stream);
    await clock.advance(1000);
    await stream.ready;
    for (const [path, data] of [
      ['/app/a', ''],
      ['/app/a/b', '1'],
      ['/app/a/b', '2'],
      ['/app/old', 'new'],
      ['/app/a/b', null],
      ['/app/a', null],
    ] as const) {
      tree.write(path, data);
      await clock.settle();
    }
    expect(seen).toEqual(['created /a', 'created /a/b', 'changed /a/b', 'changed /old', 'deleted /a/b', 'deleted /a']);
  });

  it('detects a node that was replaced between two reads', async () => {
    const { client, tree, clock } = await setUpOld();
    tree.write('/app/a', '');
    const stream = client.watch('/a', { coalesce: false });
    const seen = collect(stream);
    await clock.advance(1000);
    await stream.ready;
    tree.write('/app/a', null);
    tree.write('/app/a', 'other');
    await clock.settle();
    expect(seen).toEqual(['deleted /a', 'created /a']);
  });

  it('leaves nothing behind when it ends', async () => {
    const { client, tree, clock } = await setUpOld();
    const controller = new AbortController();
    const stream = client.watch('/', { recursive: true, signal: controller.signal });
    const seen = collect(stream);
    await clock.advance(1000);
    await stream.ready;
    expect(client.stats().watches).toBe(2);
    controller.abort();
    tree.write('/app/a', '');
    await clock.settle();
    expect([seen, client.stats().watches]).toEqual([[], 0]);
  });
});
