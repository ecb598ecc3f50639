// The addresses on which a configured host listens.

import { createServer, isIPv4 } from 'node:net';
import { systemNames } from '@corral/protocol';

export interface BindOptions {
  /** java.net.preferIPv4Stack. A host without an IPv4 address is bound all the same. */
  readonly isIpv4Only?: boolean | undefined;
  /** 127.0.0.1 stands for this machine, so clients that reach `localhost` as ::1 are served too. */
  readonly isLocalByDefault?: boolean | undefined;
  readonly warn?: ((message: string) => void) | undefined;
}

interface BindAddresses {
  /** Undefined means all interfaces. */
  readonly main: string | undefined;
  /** An address of the other family. If a name's first address is IPv6, Java binds and dials its IPv4 address. */
  readonly added?: string;
  /** A socket on one of these still serves the host. */
  readonly all: readonly (string | undefined)[];
}

export async function addressesToBind(host: string | undefined, options: BindOptions): Promise<BindAddresses> {
  const { isIpv4Only = false, warn } = options;
  if (host === undefined || host === '') {
    const main = isIpv4Only ? '0.0.0.0' : undefined;
    return { main, all: [main] };
  }
  if (host === '127.0.0.1' && options.isLocalByDefault === true && !isIpv4Only && (await hasIpv6Loopback()))
    return { main: host, added: '::1', all: [host, '::1'] };
  const all = await resolve(host);
  const [main] = all;
  const ipv4 = all.find(isIPv4);
  if (ipv4 === undefined || ipv4 === main) return { main, all };
  if (isIpv4Only) return { main: ipv4, all };
  try {
    await tryToBind(main, 0);
    return { main, added: ipv4, all };
  } catch (error) {
    warn?.(unboundWarning(host, main, error));
    return { main: ipv4, all };
  }
}

const hasIpv6Loopback = (): Promise<boolean> =>
  tryToBind('::1', 0).then(
    () => true,
    () => false,
  );

export const unboundWarning = (host: string | undefined, address: string, error: unknown): string =>
  `${host} is not reachable at its address ${address}: ${(error as Error).message}`;

/** Rejects with the error of `listen`. */
export function tryToBind(address: string | undefined, port: number): Promise<void> {
  const probe = createServer();
  return new Promise((done, failed) => {
    probe.once('error', failed);
    probe.listen(port, address, () => probe.close(() => done()));
  });
}

async function resolve(host: string): Promise<readonly string[]> {
  try {
    return await new Promise((done, failed) =>
      systemNames(process).resolve(host, ({ addresses }) => done(addresses), failed),
    );
  } catch (error) {
    // Restore the host's configured spelling (the resolver lowercases it): the startup error finds the setting by it.
    throw Object.assign(error as Error, { hostname: host });
  }
}
