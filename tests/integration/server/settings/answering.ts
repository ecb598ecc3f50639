// Finds the loopback addresses on which a port is open.

import { once } from 'node:events';
import { connect } from 'node:net';

/** The addresses of this machine, of two, that answer. */
export async function answering(port: number, hosts = ['127.0.0.1', '127.0.0.2']): Promise<string> {
  const found: string[] = [];
  for (const host of hosts) {
    const socket = connect(port, host);
    const isOpen = await once(socket, 'connect').then(
      () => true,
      () => false,
    );
    if (isOpen) found.push(host);
    socket.destroy();
  }
  return found.join(' ');
}
