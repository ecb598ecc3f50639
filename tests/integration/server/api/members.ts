// Members of an ensemble of three with an API, of which a test starts as many as it needs.

import { onTestFinished } from 'vitest';
import type { FlatSettings } from '@corral/config';
import { prepareEnsemble } from '../../../harness/fixtures.ts';
import { embedded } from '../serving-ensemble.ts';
import { apiServer } from './http.ts';
import type { ApiServer } from './http.ts';

/** Returns a function that starts one member. The members end with the test. */
export async function apiMembers(): Promise<(sid: number, settings?: FlatSettings) => Promise<ApiServer>> {
  const ensemble = await prepareEnsemble(3);
  for (const member of ensemble.members) member.isNew();
  return async (sid, settings = {}) => {
    const server = await apiServer({ ...embedded(ensemble.member(sid)), ...settings });
    onTestFinished(() => server[Symbol.asyncDispose]());
    return server;
  };
}
