import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { changes, connect } from '@corral/client';

const [name] = process.argv.slice(2);
const zk = await connect(process.env.CORRAL_SERVER, { name, auth: [{ scheme: 'digest', id: 'bob:secret' }] });
await zk.put('/stream', `by ${name}`);
for await (const event of changes([`http://${process.env.ADMIN}`], '/stream', { after: 'oldest', follow: false }))
  writeFileSync(`${name}.position`, event.position);
await zk.set('/stream', `again by ${name}`);
await zk.close();
// Labels are written in the background, and the server is killed next.
await sleep(3000);
