// Starts the admin commands that respond with bytes: snapshots and transaction logs.

import { readAnswer, sendCommand, unanswered } from '@corral/admin-client';
import { systemClock } from '@corral/client';
import { formatHostPort } from '@corral/protocol';
import type { Admin, AdminPorts } from './admin-ports.ts';
import type { Result } from './failures.ts';

export interface Source {
  readonly ports: AdminPorts;
  readonly endpoint: Admin;
  /** The result of `ports.dataLogin`. */
  readonly authorization: string;
  readonly signal: AbortSignal;
}

/** Waits for a step of the download, and breaks the download off if that takes more than `ms`. */
type Within = <T>(ms: number, step: Promise<T>) => Promise<T>;

type Opened =
  | { readonly response: Response; readonly within: Within }
  /** `status` is undefined if no response began. */
  | { readonly result: Result; readonly status: number | undefined };

/** Rejects only if the signal of `source` aborts. */
export async function open(
  { ports, endpoint, authorization, signal }: Source,
  command: string,
  firstByteMs: number,
  hasBytes: (response: Response) => boolean,
): Promise<Opened> {
  const late = new AbortController();
  const within: Within = async (ms, step) => {
    const cancel = systemClock.after(ms, () => late.abort(new DOMException('', 'TimeoutError')));
    try {
      return await step;
    } catch (error) {
      throw late.signal.aborted ? late.signal.reason : error;
    } finally {
      cancel();
    }
  };
  const at = formatHostPort(endpoint);
  const init = { headers: { authorization }, signal: AbortSignal.any([signal, late.signal]) };
  let status: number | undefined;
  try {
    const response = await within(firstByteMs, sendCommand(endpoint, command, init, ports.fetch(endpoint)));
    if (response.ok && response.body !== null && hasBytes(response)) return { response, within };
    ({ status } = response);
    const answer = await within(ports.timeout, readAnswer(response));
    return { result: ports.explained(endpoint, { at, answer, reason: null }), status };
  } catch (error) {
    signal.throwIfAborted();
    const result = unanswered(at, error, status === undefined ? firstByteMs : ports.timeout);
    return { result: ports.explained(endpoint, result), status };
  }
}
