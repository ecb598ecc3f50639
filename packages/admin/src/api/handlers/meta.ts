// Serves the OpenAPI document.

import { openApiSteps } from '@corral/api';
import type { RouteOutput } from '@corral/api';
import { corralVersion } from '@corral/platform';
import type { TreeHandlers } from '../context/call.ts';

export function metaHandlers() {
  let document: RouteOutput<'GET /openapi.json'> | undefined;
  return {
    'GET /openapi.json': async (_, { scans, signal }) =>
      (document ??= await scans.run(() => openApiSteps(corralVersion), signal)),
  } satisfies Partial<TreeHandlers>;
}
