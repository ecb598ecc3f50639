import { expect, it } from 'vitest';
import { isLocalCaller, isLoopbackAddress } from './addresses.ts';

it('knows loopback in every spelling, and takes no host name for it', () => {
  const loopback = ['127.0.0.1', '127.9.8.7', '::1', '0:0:0:0:0:0:0:1', '::FFFF:127.0.0.1', '::ffff:7f00:1'];
  const others = ['', 'localhost', '127.0.0.1.example', '127.0.0.1%example', '127.0.0.999', '128.0.0.1', '::', '::6'];
  expect([...loopback, ...others].filter(isLoopbackAddress)).toEqual(loopback);
});

it("Istio's sidecar is no local caller, in any spelling", () => {
  const addresses = ['127.0.0.1', '127.0.0.6', '::ffff:127.0.0.6', '::ffff:7f00:6'];
  expect(addresses.filter((address) => isLocalCaller(address, { trustsLoopback: true }))).toEqual(['127.0.0.1']);
});
