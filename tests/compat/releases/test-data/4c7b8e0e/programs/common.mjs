import { once } from 'node:events';
import { createConnection } from 'node:net';
import { connect } from '@corral/client';

export const forever = 9e15;
export const day = 86_400_000;

export const open = () =>
  connect(process.env.CORRAL_SERVER, {
    sessionTimeout: day,
    callTimeout: 180_000,
    auth: [{ scheme: 'digest', id: 'super:secret' }],
  });

export const show = (name, ...values) =>
  console.log(
    name,
    JSON.stringify(values, (_, value) => (typeof value === 'bigint' ? `${value}n` : value)),
  );

export const outcome = (promise) =>
  promise.then(
    () => 'resolved',
    (error) => `${error.name} ${error.code}`,
  );

/** Opens or resumes a session; returns its id and password as they are on the wire. */
export async function handshake(session) {
  const request = Buffer.alloc(49);
  request.writeInt32BE(45);
  request.writeInt32BE(day, 16);
  request.writeInt32BE(16, 28);
  session?.copy(request, 20);
  const [host, port] = process.env.CORRAL_SERVER.split(':');
  const socket = createConnection(Number(port), host);
  socket.write(request);
  const [reply] = await once(socket, 'data');
  socket.destroy();
  return reply.subarray(12, 40);
}
