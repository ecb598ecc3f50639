// Writes a data directory in which a subtree was deleted two hours ago.
const { now } = Date;
Date.now = () => now() - 7_200_000;
const { startServer } = await import('@corral/server');
const { using } = await import('./members.mjs');

const server = await startServer({ dataDir: `${process.env.WORK}/deletes/data`, clientPort: 0, preAllocSize: 8 });
await using(server, (zk) => zk.create('/app/tenant/key', 'revoked', { parents: 'persistent' }));
await using(server, (zk) => zk.create('/large', Buffer.alloc(200_000)));
await using(server, (zk) => zk.deleteTree('/app/tenant'));
await server.stop();
