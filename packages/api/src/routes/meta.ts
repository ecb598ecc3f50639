// The route of the OpenAPI document.

import { z } from 'zod';
import type { RouteTable } from '../route.ts';

export const metaRoutes = {
  'GET /openapi.json': {
    id: 'getOpenApi',
    summary: 'This API as an OpenAPI 3.1 document',
    needs: 'nothing',
    response: z.record(z.string(), z.unknown()),
  },
} as const satisfies RouteTable;
