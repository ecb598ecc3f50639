// Finds the admin socket of a server on this machine. The server takes a connection there as the proof that the caller
// can read its data files.

import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { isAbsolute } from 'node:path';
import { adminSocketNames, fetchOver, readAnswer, sendCommand } from '@corral/admin-client';
import type { AdminPort, Answer, Fetch } from '@corral/admin-client';
import { openSocketDir } from '@corral/platform';
import { isThisMachine } from './silence.ts';

function connectTo(directory: string, name: string): Socket {
  const dir = openSocketDir(directory);
  if (dir === undefined) throw new Error(`the path ${directory} is too long for a socket`);
  return connect(dir.addressOf(name)).once('close', () => dir.close());
}

/**
 * The way to the server of `port` through a socket that admits this user; undefined if there is none. Rejects if the port
 * does not respond. Anything may listen there, so its directory is only a place to connect to, and no file is read.
 */
export async function socketOf(port: AdminPort, send: Fetch, init: RequestInit): Promise<Fetch | undefined> {
  if (!(await isThisMachine(port.host))) return undefined;
  const ask = async (by: Fetch): Promise<Answer<'admin_socket'>> =>
    readAnswer(await sendCommand(port, 'admin_socket', init, by)).catch(() => ({}));
  const { directory, instance } = await ask(send);
  // Windows would log in to a network share.
  if (typeof directory !== 'string' || !isAbsolute(directory) || /^[\\/][\\/?]/.test(directory)) return undefined;
  for (const name of Object.values(adminSocketNames)) {
    const socket = fetchOver(() => connectTo(directory, name));
    const found = await ask(socket).catch(() => undefined);
    if (typeof instance === 'string' && found?.instance === instance) return socket;
  }
  return undefined;
}
