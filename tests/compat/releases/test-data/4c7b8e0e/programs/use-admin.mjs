// Output that has entries only while a client is connected.
import { execFileSync } from 'node:child_process';
import { connect } from '@corral/client';

const zk = await connect(process.env.CORRAL_SERVER, { sessionTimeout: 600_000 });
await zk.create('/worker', '', { mode: 'ephemeral' });
await zk.get('/worker', { watch: () => {} });
const { ephemeralOwner, czxid } = await zk.exists('/worker');
const query = { session: `?id=0x${ephemeralOwner.toString(16)}`, decision: `?zxid=0x${czxid.toString(16)}` };
const all = {};
for (const name of ['connections', 'stats', 'dump', 'watches', 'watches_by_path', 'session', 'decision'])
  all[name] = await (await fetch(`http://${process.env.ADMIN}/commands/${name}${query[name] ?? ''}`)).json();
for (const name of ['sessions', 'watchers'])
  all[`corral ${name}`] = JSON.parse(
    execFileSync(process.execPath, [
      '../node_modules/@corral/cli/bin/corral.js',
      name,
      '--timeout',
      '3m',
      '-o',
      'json',
    ]),
  );
console.log(JSON.stringify(all));
await zk.close();
