// Every failure is a problem document (RFC 9457). Its `code` is ZooKeeper's name of the error, or one of the few names
// for what can go wrong in HTTP alone.

import { errorTable } from '@corral/protocol';
import type { ErrorName } from '@corral/protocol';
import { z } from 'zod';
import { count, node, nodeAcl } from './values.ts';

export const problemMediaType = 'application/problem+json';

/** Failures that ZooKeeper has no code for. */
export const httpProblems = {
  BadRequest: { status: 400, meaning: 'the request does not fit the schema of its route' },
  LoginRequired: { status: 401, meaning: 'the caller has to log in' },
  Forbidden: { status: 403, meaning: 'the caller lacks the capability, or the request used an insecure channel' },
  NotFound: { status: 404, meaning: 'there is no such route or object' },
  MethodNotAllowed: { status: 405, meaning: 'the route does not support this method' },
  Conflict: { status: 409, meaning: 'the state of the server does not allow the request' },
  TooLarge: { status: 413, meaning: 'the request is too large' },
  UnsupportedMediaType: { status: 415, meaning: 'the body is not application/json' },
  TooManyRequests: { status: 429, meaning: 'too many logins, sessions, streams or scans' },
  Internal: { status: 500, meaning: 'the server failed; its log has the cause' },
  Unavailable: { status: 503, meaning: 'the server is not serving requests' },
} as const;

export type ProblemCode = ErrorName | keyof typeof httpProblems;

/** The HTTP status of ZooKeeper errors. Unlisted ones map to 409 Conflict. */
const statusOfError: Partial<Record<ErrorName, number>> = {
  BadArguments: 400,
  InvalidAcl: 400,
  MarshallingError: 400,
  AuthFailed: 401,
  SessionClosedRequireAuth: 401,
  NoAuth: 403,
  NoNode: 404,
  BadVersion: 412,
  ThrottledOp: 429,
  SystemError: 500,
  ConnectionLoss: 503,
  OperationTimeout: 503,
  SessionExpired: 503,
  SessionMoved: 503,
  NotReadOnly: 503,
};

const problemCodes = [...Object.keys(errorTable), ...Object.keys(httpProblems)] as ProblemCode[];

export const problem = z
  .object({
    type: z.string().describe('`urn:corral:problem:` and the code'),
    title: z.string().describe('The meaning of the code'),
    status: z.int(),
    detail: z.string().describe('The cause of this failure, and advice'),
    code: z.enum(problemCodes),
    zkCode: z.int().optional().describe("ZooKeeper's number of the error, such as -101"),
    path: z.string().optional(),
    index: count.optional().describe('The operation of a multi that failed'),
    option: z
      .enum(['largeCounters', 'replaceAcls', 'allowOtherReaders'])
      .optional()
      .describe('An option of the request that would avoid this failure'),
    current: node.optional().describe('With BadVersion: the current node, if the caller may read it'),
    currentAcl: nodeAcl.optional().describe('With BadVersion on an ACL: the current ACL, if the caller may read it'),
  })
  .meta({ id: 'Problem' });
export type Problem = z.output<typeof problem>;

export type ProblemExtras = Pick<Problem, 'path' | 'index' | 'option' | 'current' | 'currentAcl'>;

const isZooKeepers = (code: ProblemCode): code is ErrorName => Object.hasOwn(errorTable, code);

/** Builds an RFC 9457 problem document. `detail` defaults to the description of the error code. */
export function problemOf(code: ProblemCode, detail?: string, extras: ProblemExtras = {}): Problem {
  const { meaning, ...numbers } = isZooKeepers(code)
    ? { meaning: errorTable[code].meaning, status: statusOfError[code] ?? 409, zkCode: errorTable[code].code }
    : httpProblems[code];
  return { type: `urn:corral:problem:${code}`, title: meaning, detail: detail ?? meaning, code, ...numbers, ...extras };
}

/** Thrown by a route handler to send an error response (an RFC 9457 problem document). */
export class ProblemError extends Error {
  override readonly name = 'ProblemError';
  readonly problem: Problem;

  constructor(code: ProblemCode, detail?: string, extras?: ProblemExtras) {
    const document = problemOf(code, detail, extras);
    super(document.detail);
    this.problem = document;
  }
}
