// The page Services, and the percent-encoded names of Dubbo.

import { services } from '@corral/recipes';
import { beforeAll, expect } from 'vitest';
import { open, shared, test } from './fixtures.ts';

const providers = '/dubbo/com.example.OrderService/providers';
const provider = (host: string) =>
  `${providers}/${encodeURIComponent(
    `dubbo://${host}:20880/com.example.OrderService?application=orders&methods=${'find,'.repeat(200)}&note=<b>&version=1.0&timestamp=1798445229688`,
  )}`;

beforeAll(async () => {
  const { zk } = await shared();
  const spring = {
    name: 'shop',
    port: 8080,
    format: 'spring',
    metadata: { zone: 'a', long: 'x'.repeat(2000) },
  } as const;
  await services(zk, '/services').register({ ...spring, address: '10.0.0.7' });
  await services(zk, '/services').register({ ...spring, address: '10.0.0.8', enabled: false });
  await services(zk, '/team/discovery').register({ name: 'pay', id: 'pay-1', address: '10.0.1.1', port: 9000 });
  await zk.create(provider('10.0.2.1'), '10.0.2.1', { mode: 'ephemeral', parents: 'persistent' });
  await zk.create('/dubbo/com.example.Idle/providers', '', { parents: 'persistent' });
});

test.each(
  Object.entries({
    light: {},
    dark: { colorScheme: 'dark', locale: 'zh-CN' },
    narrow: { viewport: { width: 390, height: 780 } },
  } as const),
)('instances of every format and at any root are listed: %s', async (look, options) => {
  const tab = await open('services', options);
  for (const text of [
    /10.0.0.7:8080(enabled|已启用)/,
    /10.0.0.8:8080(disabled|已停用)/,
    '10.0.1.1:9000',
    'dubbo://10.0.2.1:20880',
  ])
    await tab.sees(text);
  await tab.accessible();
  await tab.screenshot(`services-full-${look}`);
  expect(await tab.page.locator('main').evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
  await tab.page.getByRole('link', { name: 'dubbo://10.0.2.1' }).click();
  for (const place of ['.breadcrumb', '[role=tree]'])
    await tab.sees('dubbo://10.0.2.1:20880/com.example.OrderService?…', place);
  await tab.settled();
  await tab.screenshot(`provider-${look}`);
});

test('a new provider appears, and the tree finds it by its decoded name', async ({ zk }) => {
  const tab = await open('services?filter=orderservice');
  await tab.hasRows(1);
  await zk.create(provider('10.0.2.2'), '', { mode: 'ephemeral' });
  await tab.hasRows(2);
  await tab.button('Details').first().click();
  await tab.sees('<b>', 'dialog');
  await tab.visit(`tree?path=${providers}&in=${providers}&filter=2.2:20880`);
  await tab.sees('1 found');
});
