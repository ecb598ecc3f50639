// Failed requests to admin ports, as data and as text.

import { refusalIn, textOf } from '@corral/admin-client';
import type { AdminResult } from '@corral/admin-client';

export interface Failure extends Pick<AdminResult, 'listener'> {
  readonly at: string;
  readonly reason: string;
  /** Selects the exit code. */
  readonly code: 'ConnectFailed' | 'NoAuth' | 'Refused';
  /** True if the request ran into its timeout, as it does behind a firewall or on a machine that is off. */
  readonly isSilent?: boolean | undefined;
  /** The commands that `reason` advises. */
  readonly commands?: readonly string[];
}

/** The result of a request, as `AdminPorts` gives it. */
export type Result = AdminResult & Pick<Failure, 'isSilent'>;

/** Of several failures, the first of these selects the exit code. */
const gravestFirst = ['NoAuth', 'Refused'] as const;

interface AdminErrorOptions {
  readonly alternative?: string | undefined;
}

/** Says what has failed. advice.ts derives from `failures` what would help; any error may have it as its cause. */
export class AdminError extends Error {
  override readonly name: string = 'AdminError';
  readonly code: Failure['code'];
  readonly failures: readonly Failure[];
  readonly commands: readonly string[];
  /** What the command can do without an admin port. */
  readonly alternative: string | undefined;

  constructor(failures: readonly Failure[], { alternative }: AdminErrorOptions = {}) {
    super(linesOf(failures).join('\n'));
    this.code = gravestFirst.find((code) => failures.some((one) => one.code === code)) ?? 'ConnectFailed';
    this.failures = failures;
    this.commands = failures.flatMap(({ commands = [] }) => commands);
    this.alternative = alternative;
  }
}

/** One line for each reason, because all members of an ensemble give the same refusal. */
export function linesOf(failures: readonly Pick<Failure, 'at' | 'reason'>[]): string[] {
  const addresses = new Map<string, string[]>();
  for (const { at, reason } of failures) addresses.set(reason, [...(addresses.get(reason) ?? []), at]);
  return Array.from(addresses, ([reason, all]) => `${all.join(', ')}: ${reason}`);
}

/** True if the port has failed at once, as one does that listens on loopback only. */
export const isClosed = ({ code, isSilent }: Failure): boolean => code === 'ConnectFailed' && isSilent !== true;

export const isDenied = ({ answer }: Pick<AdminResult, 'answer'>): boolean => refusalIn(answer?.error) === 'denied';

const identityAdvice =
  'give an identity with all permissions on / with --auth or CORRAL_AUTH, such as digest:super:PASSWORD';

/** Describes a failed request. After a denial, that includes the server's own advice if it gives any. */
export function failureOf({ answer, reason }: Omit<AdminResult, 'at'>): string {
  const error = reason ?? answer?.error ?? 'invalid response';
  switch (refusalIn(error)) {
    case 'denied':
    case 'no identity':
      return `${error}; ${textOf((answer as { advice?: unknown } | null)?.advice) ?? identityAdvice}`;
    case 'unknown command':
      return 'unsupported command: the server is not Corral, or an older release';
    case 'rate limit':
      return `${error}; the server allows one snapshot in five minutes, and one restore (admin.rateLimiterIntervalInMS)`;
    default:
      return error;
  }
}

/** An HTTP `status` marks a denial whatever its text is. */
export function asFailure(result: Result, status = 200): Failure {
  const { at, answer, isSilent, listener } = result;
  const isDenial = isDenied(result) || refusalIn(answer?.error) === 'no identity' || status === 401 || status === 403;
  const code = answer === null ? 'ConnectFailed' : isDenial ? 'NoAuth' : 'Refused';
  return { at, reason: failureOf(result), code, isSilent, listener };
}

export const allFailedError = (results: readonly Result[]): AdminError =>
  new AdminError(results.map((result) => asFailure(result)));

export const failureLines = (results: readonly Result[]): string[] => linesOf(results.map((one) => asFailure(one)));
