// Exit codes are part of the interface: scripts branch on them.

import type { ZkErrorCode } from '@corral/client';
import { EncodingError } from '@corral/text';

export const exitCodes = {
  ok: 0,
  /** The operation was refused. */
  failed: 1,
  /** Invalid arguments. */
  usage: 2,
  /** No server was reachable, or the connection was lost. */
  connect: 3,
  /** Permission was denied, or authentication failed. */
  auth: 4,
  notFound: 5,
  /** NodeExists, BadVersion or NotEmpty. */
  conflict: 6,
  timeout: 124,
} as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** An invalid argument that the option parser cannot detect. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** An error that gets the same exit code as the client error `code`. */
export class CodedError extends Error {
  override readonly name: string = 'CodedError';
  readonly code: ZkErrorCode;

  constructor(code: ZkErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Fails a command with a one-line summary and exit code 1, after it has printed its findings. */
export class ProblemsFound extends Error {
  override readonly name = 'ProblemsFound';
}

/** Thrown when a check reached no server. The CLI then also prints where the server addresses came from. */
export class AllUnreachable extends ProblemsFound {}

/** Marks an error whose message advises commands that connect to a server. Each is given by its words after `corral`. */
export const advising = <E extends Error>(error: E, ...commands: readonly string[]): E =>
  Object.assign(error, { commands });

/** Includes those of the causes, because a message may quote theirs. */
export function commandsOf(error: unknown): string[] {
  if (!(error instanceof Error)) return [];
  const { commands = [], cause } = error as Error & { readonly commands?: readonly string[] };
  return [...commands, ...commandsOf(cause)];
}

export const hasCode = (error: unknown, code: string): boolean =>
  error instanceof Error && 'code' in error && error.code === code;

const byCode: { readonly [C in ZkErrorCode]?: ExitCode } = {
  AuthFailed: exitCodes.auth,
  BadVersion: exitCodes.conflict,
  ConnectFailed: exitCodes.connect,
  ConnectionLoss: exitCodes.connect,
  NoAuth: exitCodes.auth,
  NoNode: exitCodes.notFound,
  NodeExists: exitCodes.conflict,
  NotEmpty: exitCodes.conflict,
  OperationTimeout: exitCodes.timeout,
  QueueFull: exitCodes.connect,
  SessionClosedRequireAuth: exitCodes.auth,
};

const fileProblems: Readonly<Record<string, string | undefined>> = {
  EACCES: 'permission denied',
  EEXIST: 'already exists',
  EISDIR: 'is a directory',
  ENOENT: 'no such file or directory',
  ENOTDIR: 'a part of the path is not a directory',
};

/** Describes a file system error that a wrong path argument causes. Undefined for other errors. */
export function fileProblem(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('syscall' in error) || !('code' in error)) return undefined;
  const problem = fileProblems[String(error.code)];
  if (problem === undefined) return undefined;
  // Errors of read() carry no path.
  return `${'path' in error ? String(error.path) : 'the input file'}: ${problem}`;
}

/** Maps an error to an exit code. Client errors are recognized by their properties, to avoid loading the client. */
export function exitCodeOf(error: unknown): ExitCode {
  // The client throws TypeError and RangeError for invalid arguments.
  const isMistaken = [UsageError, EncodingError, TypeError, RangeError].some((kind) => error instanceof kind);
  if (isMistaken || fileProblem(error) !== undefined) return exitCodes.usage;
  if (!(error instanceof Error) || !('code' in error) || typeof error.code !== 'string') return exitCodes.failed;
  if (error.name === 'ConnectError' && error.code !== 'AuthFailed') return exitCodes.connect;
  return byCode[error.code as ZkErrorCode] ?? exitCodes.failed;
}
