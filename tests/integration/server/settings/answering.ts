// Finds the loopback addresses on which a port is open.

import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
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

/** Asks the kernel, because the machine may lack ::1. The state 0A is LISTEN. */
export async function listensOnIpv6(port: number): Promise<boolean> {
  const listener = new RegExp(`:0*${port.toString(16)} 0+:0+ 0A `, 'i');
  return listener.test(await readFile('/proc/net/tcp6', 'utf8'));
}
