import { expect, it } from 'vitest';
import { scene } from '../../cli/history/scene.ts';

it.each([1, 3, 7])('pages of %i changes join to the whole history, however unevenly they lie', async (limit) => {
  const { zk, http, snapshot } = await scene({ 'autopurge.purgeInterval': 0 });
  await zk.multi().create('/a').create('/a/x').create('/a/y').create('/other').commit();
  for (const [round, others] of [0, 30, 0, 0, 5, 60, 0, 1].entries()) {
    for (let n = 0; n < others; n++) await zk.set('/other', '');
    for (let n = 0; n < 4; n++) await zk.set('/a', `${round}.${n}`);
    await zk.multi().set('/a/x', `${round}`).set('/a/y', `${round}`).commit();
    if (round === 3) await snapshot();
  }
  const pages = async (size: number, cursor?: string): Promise<unknown[]> => {
    const query = { path: '/a', recursive: true, limit: size, cursor };
    const { revisions, next, gaps } = await http.call('GET /history', { query });
    expect(gaps).toEqual([]);
    return next === null ? revisions : [...revisions, ...(await pages(size, next))];
  };
  const whole = await pages(500);
  expect(whole).toHaveLength(3 + 8 * 6);
  expect(await pages(limit)).toEqual(whole);
});
