// Routes that read and change this server's settings. `corral config` covers all members.

import { z } from 'zod';
import type { RouteTable } from '../route.ts';

const value = z.string().nullable();
const server = z.int().describe('The id of this server; 0 if it is standalone');

const setting = z
  .object({
    key: z.string(),
    value: value.describe('The current value, as it is written in a file. Null if unset; `[secret]` for a secret'),
    started: value.describe('The value at startup'),
    source: z.string().describe('The source of `started`: `zoo.cfg:7`, `--client-port`, `default`'),
    default: z.string(),
    hot: z.boolean().describe('True if the setting can be changed without a restart'),
    chapter: z.string(),
    expects: z.string(),
    meaning: z.string(),
  })
  .meta({ id: 'Setting' });
export type Setting = z.output<typeof setting>;

const change = z.object({
  key: z.string(),
  before: value,
  value,
  keep: z.string().describe('Instructions for making the value survive a restart'),
});

export const settingRoutes = {
  'GET /config': {
    id: 'listSettings',
    summary: 'All settings of this server',
    needs: 'inspect',
    response: z.object({ server, settings: z.array(setting) }),
  },
  'POST /config': {
    id: 'changeSettings',
    summary: 'Change hot settings of this server until it restarts',
    description:
      'Values pass the same checks as those of the configuration file. If one key is unknown, needs a restart or has ' +
      'a wrong value, nothing changes and the problem is `BadArguments`.',
    needs: 'administer',
    body: z
      .strictObject({ values: z.record(z.string().max(128), z.string().max(1024)) })
      .meta({ examples: [{ values: { snapCount: '50000' } }] }),
    response: z.object({
      server,
      changes: z.array(change),
      notices: z
        .array(z.string())
        .describe('Warnings about values that were adjusted, or that currently have no effect'),
    }),
  },
} as const satisfies RouteTable;
