import { errorCodes } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { MemoryReplica } from '../../testing/memory-replica.ts';

const watchTotalBytesMax = 400_000;
const reserveBytes = watchTotalBytesMax / 8;

let leaked = 0;
const newPath = () => `/leak/${leaked++}`;

/** The clients set watches in turn, until each has been refused. */
function leak(clients) {
  for (let left = clients; left.length > 0;)
    left = left.filter((client) => client.exists(newPath(), true).err !== errorCodes.BadArguments);
}

function restore(client, exist) {
  client.submit('setWatches', { relativeZxid: 99n, data: [], exist, child: [] });
  client.take();
}

/** A client from a failed member brings so many watches that it is disconnected if it sends more. */
function failOver(world) {
  const client = world.connect();
  while (world.replica.inspect().watches.bytes < 2 * (watchTotalBytesMax + reserveBytes))
    restore(client, Array.from({ length: 1000 }, newPath));
}

const renewals = {
  exists: (client) => client.exists('/config', true),
  getData: (client) => client.getData('/config', true),
  getChildren: (client) => client.call('getChildren', { path: '/config', watch: true }),
  addWatch: (client) => client.call('addWatch', { path: '/config', mode: 0 }),
};

describe.each([
  { leakers: 1, hasFailover: false },
  { leakers: 8, hasFailover: false },
  { leakers: 200, hasFailover: false },
  { leakers: 8, hasFailover: true },
])('while $leakers connections leak watches (after a failover: $hasFailover)', ({ leakers, hasFailover }) => {
  function flooded() {
    const world = new MemoryReplica({ watchTotalBytesMax });
    const operator = world.connect();
    const offenders = Array.from({ length: leakers }, () => world.connect());
    leak(offenders);
    if (hasFailover) failOver(world);
    return { world, operator, offenders };
  }

  test('another one keeps its events', () => {
    const { world, operator, offenders } = flooded();
    for (const [op, renew] of Object.entries(renewals)) {
      const bystander = world.connect();
      for (let round = 0; round < 3; round++) {
        operator.create('/config');
        expect(renew(bystander).err, op).toBe(errorCodes.Ok);
        bystander.events();
        operator.delete('/config');
        expect(bystander.events(), op).toEqual(['deleted /config']);
        leak(offenders);
      }
    }
  });

  test('another one can restore its watches', () => {
    const { world, operator } = flooded();
    const bystander = world.connect();
    restore(bystander, ['/a', '/b']);
    operator.create('/b');
    expect([bystander.isClosed, bystander.events()]).toEqual([false, ['created /b']]);
  });

  test('any number of further connections cannot exceed the reserve', () => {
    const { world } = flooded();
    const { watches } = world.replica.inspect();
    const before = watches.bytes;
    for (let i = 0; i < 100; i++) {
      leak([world.connect()]);
      const visitor = world.connect();
      restore(visitor, [newPath()]);
      visitor.drop();
    }
    expect(watches.bytes).toBeGreaterThan(before);
    expect(watches.bytes).toBeLessThanOrEqual((hasFailover ? before : watchTotalBytesMax + 200) + reserveBytes);
  });
});

test('a member that has used its reserve takes over all watches of another such member', () => {
  const [failed, survivor] = [0, 1].map(() => {
    const world = new MemoryReplica({ watchTotalBytesMax });
    const lists = Array.from({ length: 20 }, () => {
      const client = world.connect();
      const paths = [];
      for (let path = newPath(); client.exists(path, true).err !== errorCodes.BadArguments; path = newPath())
        paths.push(path);
      return paths;
    });
    return { world, lists };
  });
  const refused = failed.lists.filter((paths) => {
    const client = survivor.world.connect();
    restore(client, paths);
    return client.isClosed;
  });
  expect(refused).toHaveLength(0);
});

test('clients that return after an election do not open a second reserve', () => {
  const world = new MemoryReplica({ watchTotalBytesMax });
  const { watches } = world.replica.inspect();
  const returned = world.connect();
  while (watches.bytes < watchTotalBytesMax + reserveBytes / 2) restore(returned, Array.from({ length: 20 }, newPath));
  for (let i = 0; i < 100; i++) leak([world.connect()]);
  expect(watches.bytes).toBeLessThanOrEqual(watchTotalBytesMax + reserveBytes);
});

test('the reserve does not raise the limit of a connection', () => {
  const world = new MemoryReplica({ watchTotalBytesMax, watchBytesMax: 200 });
  const client = world.connect();
  restore(world.connect(), Array.from({ length: 5000 }, newPath));
  expect(['/a', '/b', '/c'].map((path) => client.exists(path, true).err)).toEqual([-101, -101, -8]);
  expect(world.notes).toMatchObject([{ kind: 'watchRefused', setting: 'watchBytesMax' }]);
});
