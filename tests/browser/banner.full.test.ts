import { beforeAll } from 'vitest';
import { open, shared, test } from './fixtures.ts';

beforeAll(async () => {
  await shared({});
});

test('the banner quotes an error that is no problem document, until the server responds again', async () => {
  const tab = await open('tree');
  tab.expect(/status of 503/);
  await tab.page.route('**/api/v1/me', (route) => route.fulfill({ status: 503, json: { error: 'too busy' } }));
  await tab.sees(/HTTP 503.*too busy/, '.banner');
  await tab.page.unroute('**/api/v1/me');
  await tab.page.getByText('too busy').waitFor({ state: 'detached' });
});
