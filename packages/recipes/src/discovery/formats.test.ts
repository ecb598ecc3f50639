// The formats of Spring and Dubbo. tests/compat/systems/discovery checks them against the frameworks.

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Stage } from '../testing/stage.ts';
import { captureWarnings } from '../testing/warnings.ts';
import { dubboClass } from './dubbo.ts';
import type { ServiceInstance } from './instance.ts';
import type { ServiceView } from './service-view.ts';
import { services } from './services.ts';
import type { InstanceInput, Services } from './services.ts';
import { springClass } from './spring.ts';

let stage: Stage;
let registry: Services;
let warnings: string[];
beforeEach(async () => {
  stage = await Stage.open();
  // A base for each test, because a warning appears once in a process.
  registry = services(stage.zk, `/${crypto.randomUUID()}`);
  warnings = captureWarnings();
});
afterEach(() => stage[Symbol.asyncDispose]());

const pay = { name: 'pay', address: 'h', port: 80 };
const store = (path: string, data = ''): Promise<unknown> =>
  stage.other.create(`${registry.base}/${path}`, data, { parents: 'persistent' });
const storeJava = (type: string, metadata?: unknown): Promise<unknown> =>
  store('pay/java', JSON.stringify({ ...pay, id: 'java', payload: { '@class': type, metadata } }));

async function listed<P>(view: ServiceView<P>): Promise<ServiceInstance<P>[]> {
  await view.ready;
  await view.close();
  return view.instances();
}

describe('a Spring instance', () => {
  it.each([
    ['UP', 1],
    ['up', 1],
    ['', 1],
    [null, 1],
    [undefined, 1],
    ['OUT_OF_SERVICE', 0],
    ['DOWN', 0],
    ['STARTING', 0],
  ])('with the status %s is listed %i times, even if a schema drops the status', async (status, count) => {
    await storeJava(springClass, { instance_status: status });
    expect(await listed(registry.of('pay', { payloads: { decode: () => ({}) } }))).toHaveLength(count);
  });

  it('stays drained when its metadata changes, and reads as it was registered', async () => {
    await using own = await registry.register({ ...pay, format: 'spring', metadata: { a: '1' }, enabled: false });
    await own.update({ metadata: { b: '2' } });
    expect(await listed(registry.of('pay'))).toEqual([]);
    await own.update({ enabled: true, sslPort: 443 });
    expect(await listed(registry.of('pay'))).toEqual([own.instance]);
    expect([own.instance.url, own.instance.metadata]).toEqual(['https://h:443', { b: '2', instance_status: 'UP' }]);
    await own.update({ metadata: { instance_status: 'DOWN' } });
    expect(await listed(registry.of('pay'))).toEqual([]);
  });

  it.each([
    [{ port: undefined }, 'needs a port'],
    [{ address: undefined }, 'needs a host name'],
    [{ address: 'a b' }, 'needs a host name'],
    [{ address: '10.0.0.7:80' }, 'needs a host name'],
    [{ payload: { version: 3 } }, 'as metadata'],
    [{ metadata: { nested: {} } }, 'strings as values'],
    [{ format: 'curator', metadata: {} }, "needs format: 'spring'"],
    [{ format: 'dubbo' }, 'can only be read'],
  ])('is refused with %j', async (fields, message) => {
    const change = fields as Partial<InstanceInput<unknown>>;
    await using own = await registry.register({ ...pay, format: 'spring' });
    await expect(registry.register({ ...pay, format: 'spring', ...change })).rejects.toThrow(message);
    await expect(own.update(change)).rejects.toThrow(message);
    expect(await listed(registry.of('pay'))).toEqual([own.instance]);
  });
});

describe('a registration', () => {
  it.each([
    [springClass, { payload: { version: 3 } }, "format: 'spring'"],
    [springClass, {}, "format: 'spring'"],
    [springClass, { payload: { '@class': springClass } }, "format: 'spring'"],
    [springClass, { format: 'spring' }, null],
    [dubboClass, {}, "format 'dubbo'"],
    [dubboClass, { format: 'spring' }, "format 'dubbo'"],
    ['org.example.Details', { payload: {} }, '"@class": "org.example.Details"'],
    ['org.example.Details', {}, null],
    ['java.util.HashMap', { payload: {} }, null],
  ] as const)('beside %s with %j warns of %s', async (type, fields, advice) => {
    await storeJava(type);
    await (await registry.register({ ...pay, ...fields })).close();
    expect(warnings).toEqual(advice === null ? [] : [expect.stringContaining(advice)]);
  });

  it('warns of an update too', async () => {
    await storeJava('org.example.Details');
    await using own = await registry.register(pay);
    await own.update({ payload: 'text' });
    expect(warnings).toHaveLength(1);
  });

  it('needs no permission to read the service', async () => {
    await storeJava(springClass);
    await stage.other.setAcl(`${registry.base}/pay`, [{ scheme: 'world', id: 'anyone', perms: 30 }]);
    await using own = await registry.register(pay);
    expect(stage.below(`${registry.base}/pay`)).toContain(own.instance.id);
  });
});

describe('Dubbo', () => {
  it('has providers that are selected by protocol, group and version', async () => {
    const urls = [
      'dubbo://h:1/a.B?owner=100% a+b=c',
      'tri://user:secret@[::1]:2/a.B?group=g&version=2',
      'dubbo://fe80::1:3/a.B?default.version=2&enabled=false&disabled=false',
      'dubbo://h:4/a.B?enabled=false',
      'dubbo://h:5/a.B?disabled=true',
    ];
    for (const name of [...urls.map((url) => encodeURIComponent(url).replace('%20', '+')), '%zz'])
      await store(`a.B/providers/${name}`, '10.0.0.7');
    const found = async (filter: object): Promise<unknown[]> =>
      (await listed(registry.providers('a.B', filter))).map(({ url }) => url);
    expect(await found({})).toEqual(['dubbo://[fe80::1]:3/a.B', 'dubbo://h:1/a.B', 'tri://[::1]:2/a.B']);
    expect(await found({ version: '2', group: '' })).toEqual(['dubbo://[fe80::1]:3/a.B']);
    expect(await found({ protocol: 'tri' })).toEqual(['tri://[::1]:2/a.B']);
    expect(await listed(registry.providers('a.B', { version: '' }))).toMatchObject([
      { name: 'a.B', metadata: { owner: '100% a+b=c' } },
    ]);
  });

  it.each([
    ['[{"port":81,"protocol":"dubbo"},{"port":80,"protocol":"tri"}]', 'tri://h:80'],
    ['[null', undefined],
  ])('has an application with the endpoints %s at %s', async (endpoints, expected) => {
    await storeJava(dubboClass, { 'dubbo.endpoints': endpoints });
    expect((await listed(registry.of('pay'))).map(({ url }) => url)).toEqual([expected]);
  });

  it('maps an interface to its applications', async () => {
    expect(await registry.applications('a.B')).toEqual([]);
    await store('mapping/a.B', 'shop,pay');
    expect(await registry.applications('a.B')).toEqual(['pay', 'shop']);
  });
});
