// Service discovery: instances that Curator registers and Corral sees, and the other way round.

import { expect, test } from 'vitest';
import { step } from '../../harness/fixtures.ts';
import { becomes } from './partners.ts';
import type { Mixed, Partner } from './partners.ts';

export const services = '/mixed/services';
export const directions = [
  { from: 'curator', to: 'corral' },
  { from: 'corral', to: 'curator' },
] as const;
const path = services;
/** A Java object has its class. Corral writes objects without one, which are read as a map. */
const zone = { '@class': 'Partner$Zone', zone: 'a' };
const payloads: Readonly<Record<'curator' | 'corral', readonly unknown[]>> = {
  curator: ['text', zone, null],
  corral: ['text', zone, null, { plain: [1, 2] }],
};

export function discovery(): void {
  for (const { from, to } of directions)
    test<Mixed>(`${to} sees the instances of ${from}`, async ({ partners }) => {
      const service = `from-${from}`;
      const instance = (name: string, rest = {}) => ({ path, service, name, port: 8000, payload: null, ...rest });
      const seen = (expected: unknown, what: string) => sees(partners[to], service, expected, what);
      await step('register', async () => {
        await seen({}, 'nothing to begin with');
        const expected: Record<string, unknown> = {};
        for (const [at, payload] of payloads[from].entries()) {
          await partners[from].do('register', instance(`i${at}`, { port: 8000 + at, payload }));
          expected[`i${at}`] = [`127.0.0.1:${8000 + at}`, payload, true, true];
        }
        await seen(expected, 'all of them');
        const names = await partners[to].do<string[]>('services', { path });
        expect(names).toContain(service);
      });
      await step('update', async () => {
        await partners[from].do('update', instance('i0', { port: 9000, payload: 'new' }));
        await sees(partners[to], service, ['127.0.0.1:9000', 'new', true, true], 'the new address', ({ i0 }) => i0);
        // A disabled instance: Corral omits it from the list, while Curator lists it but never picks it.
        await partners[from].do('update', instance('i0', { port: 9000, payload: 'new', enabled: false }));
        await sees(partners[to], service, false, 'that it is not enabled', ({ i0 }) => i0?.[2] ?? false);
      });
      await step('unregister', async () => {
        for (const at of payloads[from].keys()) await partners[from].do('unregister', instance(`i${at}`));
        await seen({}, 'nothing any more');
      });
    });
}

/** Address, payload, `enabled` and whether it was registered recently, by instance id. */
type Instances = Readonly<Record<string, readonly unknown[] | undefined>>;

/** Polls until a partner's cached list of instances matches. */
export const sees = (
  partner: Partner,
  service: string,
  expected: unknown,
  what: string,
  part: (instances: Instances) => unknown = (all) => all,
): Promise<void> =>
  becomes(
    async () => part(await partner.do<Instances>('instances', { path, service })),
    expected,
    `${partner.language}: ${what}`,
  );
