// Asks members for their status again and again, for both consoles. A silent member delays one round, and only briefly.

import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { askSrvr } from '@corral/admin-client';
import type { Port, ServerFacts } from '@corral/admin-client';
import { formatHostPort } from '@corral/protocol';

export interface Reply {
  readonly facts: ServerFacts;
  /** The response to `srvr`. */
  readonly text: string;
  /** True if the member has only begun to be silent, so that its answer may still come. */
  readonly isLate?: boolean;
}

interface Line {
  /** Rounds share a query, so that a frozen member does not collect connections. */
  pending?: Promise<Reply> | undefined;
  /** Stands for the member while it is silent. */
  silence?: Reply | undefined;
  patienceMs: number;
  askedAt: number;
}

const timeoutMs = 3000;
/** A member is silent after this time, or after twice the time of its last answer, because it may be far away. */
const patienceMsMin = 1000;
/** How long a round waits for a silent member, so that one that is back is not missed. */
const glanceMs = 100;

/** All tabs share a round for this long from its start. They poll every second, and so see a silence within 3 s. */
export const roundMs = 500;

export class RollCall {
  readonly #lines = new Map<string, Line>();

  /** Never rejects. */
  async ask(endpoint: Port): Promise<Reply> {
    const address = formatHostPort(endpoint);
    const line = this.#lines.get(address) ?? { patienceMs: timeoutMs, askedAt: 0 };
    this.#lines.set(address, line);
    // A caller that comes rarely gets no old news.
    if (performance.now() > line.askedAt + timeoutMs) line.silence = undefined;
    line.askedAt = performance.now();
    const pending = (line.pending ??= query(endpoint, line));
    const waitMs = line.silence === undefined ? line.patienceMs : glanceMs;
    // After a pause of this process, timers run before the sockets are read.
    const waited = sleep(waitMs, undefined, { ref: false }).then(() => setImmediate(undefined));
    return (await Promise.race([pending, waited])) ?? (line.silence ??= lateReply(line.patienceMs));
  }
}

async function query(endpoint: Port, line: Line): Promise<Reply> {
  const began = performance.now();
  const reply = await askSrvr(endpoint, timeoutMs);
  const isSilent = reply.facts.kind === 'unreachable' && reply.facts.absence === 'silent';
  line.pending = undefined;
  line.silence = isSilent ? reply : undefined;
  const answerMs = isSilent ? 0 : performance.now() - began;
  line.patienceMs = Math.min(timeoutMs, Math.max(patienceMsMin, 2 * answerMs));
  return reply;
}

function lateReply(waitedMs: number): Reply {
  const reason = `no answer within ${Math.floor(waitedMs / 1000)} s`;
  return { facts: { kind: 'unreachable', reason, absence: 'silent' }, text: '', isLate: true };
}
