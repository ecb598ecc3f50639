// Routes that read and write single nodes. Each is one request of the client protocol.

import { z } from 'zod';
import type { RouteTable } from '../route.ts';
import { aclEntry, encoding, node, nodeAcl, path, stat, ttlMs, version, zxid } from '../values.ts';

const at = z.strictObject({ path });
const acl = z.array(aclEntry).min(1).max(1000);
const newData = { data: z.string().nullable(), encoding: encoding.default('utf8') };

const newNode = {
  ...newData,
  data: newData.data.default(''),
  mode: z
    .enum(['persistent', 'persistentSequential', 'container', 'ttl', 'sequentialTtl'])
    .default('persistent')
    .describe('No mode is ephemeral, because an HTTP caller does not own a session'),
  ttlMs: ttlMs.optional().describe('The time to live, for the modes `ttl` and `sequentialTtl`'),
  acl: acl.optional().describe('The ACL of the new node. Default: world:anyone with all permissions'),
};

/** A loosely checked path, since a sequential node's name may be empty. The server does the full validation. */
const newPath = z
  .string()
  .startsWith('/')
  .meta({ description: 'The path of the new node', examples: ['/app'] });

const operation = z.discriminatedUnion('op', [
  z.strictObject({ op: z.literal('create'), path: newPath, ...newNode }),
  z.strictObject({ op: z.literal('set'), path, ...newData, version: version.default(-1) }),
  z.strictObject({ op: z.literal('delete'), path, version: version.default(-1) }),
  z.strictObject({ op: z.literal('check'), path, version }),
]);
/** One operation of a multi, with its defaults filled in. */
export type Operation = z.output<typeof operation>;

const written = z.object({ path: z.string(), stat, zxid });

export const dataRoutes = {
  'GET /node': {
    id: 'getNode',
    summary: 'The data and Stat of a node',
    description:
      'The header `ETag` holds `version` and `czxid`. With that value in `If-None-Match`, the status is 304.',
    tagged: true,
    needs: 'read',
    query: at.extend({
      encoding: z.literal('base64').optional().describe('Answer in base64 even if the data is text'),
    }),
    response: node,
  },
  'POST /node': {
    id: 'createNode',
    summary: 'Create a node',
    needs: 'write',
    query: z.strictObject({ path: newPath }),
    body: z.strictObject(newNode),
    conditional: true,
    response: written,
    status: 201,
  },
  'PUT /node': {
    id: 'setNode',
    summary: 'Replace the data of a node',
    needs: 'write',
    query: at,
    body: z.strictObject(newData),
    conditional: true,
    response: written,
  },
  'DELETE /node': {
    id: 'deleteNode',
    summary: 'Delete a node that has no children',
    needs: 'write',
    query: at,
    conditional: true,
    response: z.object({ path: z.string(), zxid }),
  },
  'GET /acl': {
    id: 'getAcl',
    summary: 'The ACL of a node',
    description: 'The header `ETag` holds the version of the ACL, `aversion`, and `czxid`.',
    tagged: true,
    needs: 'read',
    query: at,
    response: nodeAcl,
  },
  'PUT /acl': {
    id: 'setAcl',
    summary: 'Replace the ACL of a node',
    description: '`If-Match` is compared with the `ETag` of the ACL, or with `aversion`.',
    needs: 'write',
    query: at,
    body: z.strictObject({ acl }),
    conditional: true,
    response: written,
  },
  'POST /multi': {
    id: 'multi',
    summary: 'Run several writes as one atomic transaction (multi)',
    description: 'If an operation fails, the response describes its error, and `index` gives its position.',
    needs: 'write',
    body: z.strictObject({ ops: z.array(operation).min(1).max(250) }),
    response: z.object({
      results: z.array(
        z.object({ op: z.enum(['create', 'set', 'delete', 'check']), path: z.string(), stat: stat.optional() }),
      ),
      zxid,
    }),
  },
  'POST /sync': {
    id: 'sync',
    summary: 'Wait until this server has caught up with the leader',
    needs: 'read',
    response: z.object({ zxid }),
  },
} as const satisfies RouteTable;
