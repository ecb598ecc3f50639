// Tells callers on this machine from others: words, admin commands and the API all trust them more.

/** Whether an address can only belong to this machine. */
export function isLoopbackAddress(host: string): boolean {
  const bare = host.toLowerCase().replace(/^::ffff:/, '');
  return bare === '::1' || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(bare);
}

/** The sidecar of Istio forwards every remote connection from this address. Its IPv6 address, ::6, is not loopback. */
const sidecar = /^(::ffff:)?127\.0\.0\.6$/i;

/** Whether a connection from this address gets the trust of a caller on this machine. */
export const isLocalCaller = (address: string, { trustsLoopback }: { readonly trustsLoopback: boolean }): boolean =>
  trustsLoopback && isLoopbackAddress(address) && !sidecar.test(address);
