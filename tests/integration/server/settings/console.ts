// The settings of the console and the HTTP API, seen in its answers.

import type { FlatSettings } from '@corral/config';
import { apiServer } from '../api/http.ts';
import type { HttpClient } from '../api/http.ts';
import { apiMembers } from '../api/members.ts';
import { proof } from './proof.ts';
import type { Proofs } from './proof.ts';

const over = (look: (http: HttpClient) => Promise<unknown>) => async (settings: FlatSettings) => {
  await using server = await apiServer(settings);
  return await look(server.http);
};

const statusOfWrite = (headers: Record<string, string> = {}) =>
  over(async (http) => (await http.with(headers).send('POST /node', { query: { path: '/a' }, body: {} })).status);

/** The digest of bob:secret. */
const bob = 'digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=';
const token = 'a-token-that-is-long-enough';

export const consoleProofs: Proofs = {
  consoleMode: proof({ off: 404, read: 403, write: 201 }, statusOfWrite()),
  consoleUsers: proof(
    { [`read ${bob}`]: 403, [`write ${bob}`]: 201 },
    statusOfWrite({ authorization: 'digest bob:secret' }),
  ),
  consoleToken: proof({ [token]: 201, [`not-${token}`]: 401 }, statusOfWrite({ authorization: `Bearer ${token}` })),
  consoleLinkPort: proof({ 8081: '8081', 8082: '8082' }, async (settings) => {
    await using api = await apiServer(settings);
    return new URL(api.server.consoleLink!).port;
  }),
  consoleMembers: proof(
    { '2=http://127.0.0.1:1': [true, false], '3=http://127.0.0.1:1': [false, true] },
    async (settings) => {
      const { http } = await (await apiMembers())(1, settings);
      const { unheard } = await http.call('GET /sessions/{id}', { params: { id: '0x1' } });
      return unheard.map(({ reason }) => reason === 'connection refused');
    },
  ),
  consoleMask: proof(
    { '/zookeeper/**': true, '/other': false },
    over(async (http) => (await http.call('GET /node', { query: { path: '/zookeeper' } })).masked),
  ),
};
