// The release resolved dataDir against the root directory, and read backslashes as escapes.
import { existsSync, writeFileSync } from 'node:fs';
import { connect } from '@corral/client';
import { startServer, usersFileLine } from '@corral/server';
import { show } from './common.mjs';

async function using(dataDir, action) {
  const server = await startServer({ dataDir, clientPort: ' 0\n', maxSessionTimeout: 600_000 });
  const zk = await connect(`127.0.0.1:${server.port}`, { sessionTimeout: 600_000, callTimeout: 180_000 });
  const result = await action(zk);
  await zk.close();
  await server.stop();
  return result;
}

const work = process.env.WORK;
await using(`${work}/embedded`, (zk) => zk.create('/a', 'kept'));
show('relative', await using(`.${work}/embedded`, (zk) => zk.getText('/a')));
show('backslash', await using(`${work}/em\\bedded`, (zk) => zk.getText('/a')));
show('new data under an escaped name', await using(`${work}/a\\\\b`, () => existsSync('a\\b')));
writeFileSync('inputs-users', usersFileLine({ username: 'bob', password: 'secret' }));
