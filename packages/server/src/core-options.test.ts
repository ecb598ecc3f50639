import { defaultReplicaOptions } from '@corral/core';
import { expect, test } from 'vitest';
import { coreOptions } from './core-options.ts';

test("the core's default options are those of a server without settings", () => {
  const { replica } = coreOptions({}, { sid: 1, startedAt: 0 });
  expect(replica).toMatchObject(defaultReplicaOptions);
});
