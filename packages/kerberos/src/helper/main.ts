// The child process that calls the Kerberos library for its parent, and ends with it.

import { decode, encode } from '../messages.ts';
import type { Calls, Credentials, Reply, Request, Service } from '../messages.ts';
import { withAdvice } from './advice.ts';
import { canonicalHost } from './canonical-hosts.ts';
import { accept, initiate, next } from './exchanges.ts';
import { checkKeytab } from './security-context.ts';
import { forgetTickets, logIn } from './tickets.ts';

const kdcTimeoutMs = 8000;

/** Awaits a login with a timeout. The KDC request continues after it, so that a later login finds the ticket. */
async function inTime<T>(request: Promise<T>, credentials: Credentials, service?: Service): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`the KDC did not answer within ${kdcTimeoutMs} ms`)), kdcTimeoutMs);
  });
  try {
    return await Promise.race([request, timeout]);
  } catch (cause) {
    const { principal, keytab, ticketCache } = credentials;
    const source = keytab ?? ticketCache ?? 'the default ticket cache';
    const login = `Kerberos login${principal === undefined ? '' : ` of ${principal}`} from ${source}${service ? ` to ${service.name}` : ''}`;
    throw new Error(`${login} failed: ${(cause as Error).message}`, { cause });
  } finally {
    clearTimeout(timer);
  }
}

const calls: Calls = {
  checkKeytab,
  accept,
  logIn: (credentials) => inTime(logIn(credentials), credentials),
  initiate: (credentials, service) => inTime(initiate(credentials, service), credentials, service),
  next,
  forgetTickets,
  canonicalHost,
};

async function answer({ id, name, args }: Request): Promise<Reply> {
  try {
    return { id, result: await (calls[name] as (...args: readonly unknown[]) => unknown)(...args) };
  } catch (error) {
    return { id, error: withAdvice((error as Error).message) };
  }
}

// A pool outlives the small young generation, so used pools would pile up until a full garbage collection.
Buffer.poolSize = 0;
// A normal exit would wait for pending calls to the KDC.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
// Terminals and systemd signal the whole process group, and the parent may need logins while it shuts down.
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => undefined);
process.on('message', (text: string) => {
  void answer(decode(text) as Request).then((reply) => process.send?.(encode(reply), () => undefined));
});
