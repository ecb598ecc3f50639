import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { RestoredState, recover } from '@corral/core';
import { loggedMembers } from '@corral/member';
import { NodeFiles } from '@corral/storage';
import { expect, test } from 'vitest';
import { OutlineState } from './outline-state.ts';

const golden = fileURLToPath(new URL('../../../storage/test-data/golden', import.meta.url));
const directories = readdirSync(golden, { recursive: true, encoding: 'utf8' }).filter((name) =>
  /^apache.*(standalone|gz|snappy|multis|ensemble).*version-2$/.test(name),
);

test.each(directories)('the outline of %s has what a start takes from the whole tree', (name) => {
  const dirs = { snapDir: join(golden, name), logDir: join(golden, name), readOnly: true };
  const options = { tickMs: 1000, extendedTypes: true, emulate353: false, seed: 1 };
  const whole = recover(new NodeFiles(), dirs, () => new RestoredState(options)).target;
  const outline = recover(new NodeFiles(), dirs, () => new OutlineState(options)).target;
  const facts = (state: RestoredState) => [loggedMembers(state), state.tree.lastZxid, state.standaloneEpoch];
  expect([...facts(outline), outline.meter.sizeBytes]).toEqual([...facts(whole), whole.tree.sizeBytes]);
  expect(loggedMembers(outline) !== undefined).toBe(/ensemble|failed-multis/.test(name));
  expect(outline.tree.count).toBeLessThanOrEqual(4);
});
