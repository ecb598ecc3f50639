// The values that many routes share. A 64-bit number is a hexadecimal string, because JSON's numbers would round it.

import { limits, pathProblem } from '@corral/protocol';
import { z } from 'zod';

export const path = z
  .string()
  .superRefine((text, context) => {
    const message = pathProblem(text);
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  })
  .meta({ description: 'The path of a node', pattern: '^(/|(/[^/]+)+)$', examples: ['/app/config'] });

const hex64 = z.string().regex(/^0x[0-9a-f]{1,16}$/, 'expected 0x and up to 16 lower-case hexadecimal digits');
export const zxid = hex64.meta({ description: 'A transaction id', examples: ['0x100000002'] });
export const sessionId = hex64.meta({ description: 'A session id', examples: ['0x1000a3c5e7f0001'] });

export const count = z.int().min(0);
export const time = z.number().describe('Milliseconds since 1970');
export const version = z.int32().describe('The version that the node must have; -1 matches every version');
export const ttlMs = z.int().min(1).max(limits.ttlMsMax);

/** Pagination: the `cursor` query parameter takes the `next` field of the previous response. */
export const cursor = z.string().min(1).max(8192).describe('`next` of the previous page');
export const next = z.string().nullable().describe('The cursor of the next page; null on the last page');

/** The query parameter for the size of a page. */
export const limit = (usual: number, most: number) =>
  z.int().min(1).max(most).default(usual).describe('The maximum number of entries in the response');

export const stat = z
  .object({
    czxid: zxid,
    mzxid: zxid,
    pzxid: zxid,
    ctime: time,
    mtime: time,
    version: z.int32(),
    cversion: z.int32(),
    aversion: z.int32(),
    ephemeralOwner: sessionId.nullable().describe('The session that owns the node; null unless the node is ephemeral'),
    dataLength: count,
    numChildren: count,
  })
  .meta({ id: 'Stat' });
export type Stat = z.output<typeof stat>;

export const identity = z.object({ scheme: z.string(), id: z.string() }).meta({ id: 'Identity' });
export type Identity = z.output<typeof identity>;

export const clientLabel = z
  .object({
    name: z.string().nullable().describe('The name that the client gave itself, which the server cannot verify'),
    address: z.string(),
    identities: z.array(z.string()).describe('Up to four authenticated identities as `scheme:id`, without secrets'),
  })
  .meta({ id: 'ClientLabel' });

export const aclEntry = z
  .strictObject({
    scheme: z.string().max(256),
    id: z.string(),
    perms: z
      .string()
      .regex(/^[cdrwa]{0,5}$/, 'expected letters of cdrwa')
      .describe('Letters for create, delete, read, write and admin'),
  })
  .meta({ id: 'AclEntry', examples: [{ scheme: 'world', id: 'anyone', perms: 'cdrwa' }] });
export type AclEntry = z.output<typeof aclEntry>;

export const encoding = z.enum(['utf8', 'base64']).describe('The encoding of `data`');
export type Encoding = z.output<typeof encoding>;

/** The data of a node in an answer: text if it is UTF-8 without a zero byte, and base64 otherwise. */
export const content = {
  data: z
    .string()
    .nullable()
    .describe('The data of the node; null if the node holds null, or if `console.mask` hides it'),
  encoding,
  masked: z.boolean().describe('True if `console.mask` hides the data'),
};

export const nodeKind = z.enum(['persistent', 'ephemeral', 'container', 'ttl']);

export const node = z
  .object({ path: z.string(), ...content, stat, kind: nodeKind, ttlMs: ttlMs.optional() })
  .meta({ id: 'Node' });
export type Node = z.output<typeof node>;

export const nodeAcl = z.object({ path: z.string(), acl: z.array(aclEntry), stat }).meta({ id: 'NodeAcl' });
export type NodeAcl = z.output<typeof nodeAcl>;
