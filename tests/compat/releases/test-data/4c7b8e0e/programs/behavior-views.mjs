// A configuration whose server returns with another history, at a higher zxid.
import { text } from '@corral/client';
import { openConfig } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { show } from './common.mjs';

const server = await startServer({ clock: 'virtual', leaks: 'ignore' });
const zk = await server.connect();
await zk.create('/db', 'good');
for (let round = 0; round < 5; round++) await zk.set('/db', 'bad');
const config = await openConfig(zk, '/db', text);

server.cutOff(zk);
await server.restart({ wipe: true });
const operator = await server.connect();
await operator.create('/db', 'good');
for (let round = 0; round < 20; round++) await operator.put('/padding', '');
server.heal();
await server.clock.advance('2m');
show('a configuration after history went back', [await zk.getText('/db'), config.value]);
process.exit(0);
