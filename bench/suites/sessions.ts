// Measures the list of sessions in the HTTP API on a server that has many: npm run bench -- sessions. It prints how long
// each kind of request takes, and how long a client of that server had to wait meanwhile.
//
//   --sessions N   live sessions; their connections are closed (100000)
//   --rounds N     requests of each kind (50)

import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import { connect } from '@corral/client';
import { Server } from '../../tests/harness/server.ts';
import { optionsOf } from './common/options.ts';
import { quantile, timed } from './common/samples.ts';
import { scratchDir } from './common/scratch.ts';

const { sessions, rounds } = optionsOf(import.meta.url, { sessions: 100_000, rounds: 50 });
const hourMs = 3_600_000;

/** A ConnectRequest for a new session: zeros, except for its length, the timeout and the length of the password. */
const handshake = Buffer.alloc(48);
handshake.writeInt32BE(44, 0);
handshake.writeInt32BE(hourMs, 16);
handshake.writeInt32BE(16, 28);

async function leaveSession(): Promise<void> {
  const socket = connectTcp(server.port, server.address);
  socket.write(handshake);
  await once(socket, 'data');
  socket.resetAndDestroy(); // avoids TIME_WAIT
}

function spread(times: readonly number[]): string {
  const at = (share: number): string => quantile(times, share).toFixed(2);
  return `median ${at(0.5)} ms, p99 ${at(0.99)} ms, longest ${at(1)} ms`;
}

const server = await Server.start({ dir: scratchDir(), settings: { maxSessionTimeout: hourMs } });
let left = sessions;
const opening = Array.from({ length: 100 }, async () => {
  while (left-- > 0) await leaveSession();
});
await Promise.all(opening);
const client = await connect(server.connectString);
for (const query of ['limit=100', `limit=100&cursor=${sessions >> 1}`, 'state=connected', 'filter=nobody']) {
  const ask = async (): Promise<void> => {
    const response = await fetch(`http://127.0.0.1:${server.adminPort}/api/v1/sessions?${query}`);
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  };
  for (let warm = 0; warm < 5; warm++) await ask();
  const [requests, waits]: number[][] = [[], []];
  const reading = (async () => {
    do waits.push(await timed(() => client.exists('/')));
    while (requests.length < rounds);
  })();
  while (requests.length < rounds) requests.push(await timed(ask));
  await reading;
  console.log(`${query}\n  request: ${spread(requests)}\n  a read meanwhile: ${spread(waits)}`);
}
