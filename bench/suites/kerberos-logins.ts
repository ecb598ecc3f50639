// The load of kerberos.ts: on each message, opens and closes sessions at a fixed rate.

import { on } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import { kerberos } from '@corral/client/kerberos';

const [address, keytab] = process.argv.slice(2);
const sasl = kerberos({ keytab });
const concurrentMax = 32;

process.once('disconnect', () => process.exit());
for await (const [message] of on(process, 'message')) {
  const { count, rate, logsIn } = message as { count: number; rate: number; logsIn: boolean };
  const began = performance.now();
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) {
      await sleep(Math.max(0, began + (1000 * next++) / rate - performance.now()));
      await (await connect(address, logsIn ? { sasl } : {})).close();
    }
  };
  await Promise.all(Array.from({ length: concurrentMax }, lane));
  process.send?.('done');
}
