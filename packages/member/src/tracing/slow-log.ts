// Logs requests above slow.thresholdMs, with their slowest phase.

import type { Logger } from '@corral/platform';
import { errorName, formatSessionId, formatZxid, opName, opcodes } from '@corral/protocol';
import type { Counter } from '../metrics/registry.ts';
import type { Finished, Replication, ReplicationHistory } from './finished.ts';
import { PerSecond } from './sampling.ts';

/** Rate limit of the slow-request log: one stall makes thousands of requests slow, all for the same reason. */
const linesPerSecond = 5;

export class SlowLog {
  /** Latency at which a request counts as slow; 0 turns the log off. May be changed at any time. */
  thresholdMs: number;
  readonly #logger: Pick<Logger, 'warn'>;
  readonly #history: ReplicationHistory;
  readonly #counter: Counter;
  readonly #lines = new PerSecond(linesPerSecond);
  #suppressed = 0;

  constructor(thresholdMs: number, logger: Pick<Logger, 'warn'>, history: ReplicationHistory, counter: Counter) {
    this.thresholdMs = thresholdMs;
    this.#logger = logger;
    this.#history = history;
    this.#counter = counter;
  }

  isSlow(ms: number): boolean {
    return ms >= this.thresholdMs && this.thresholdMs > 0;
  }

  /** `count` requests were slow. `describe` is called only if a line is written. */
  report(count: number, now: number, describe: () => Finished): void {
    this.#counter.add(count);
    this.#suppressed += count;
    if (!this.#lines.take(now)) return;
    const suppressed = this.#suppressed - 1;
    this.#suppressed = 0;
    const request = describe();
    const { client, header, code } = request;
    const replication = header && this.#history.of(header.zxid);
    const phases = phasesOf(request, replication);
    const [phase, phaseMs] = phases.reduce((longest, one) => (one[1] > longest[1] ? one : longest));
    const op = opName(request.opcode);
    const ms = rounded(request.repliedAt - request.receivedAt);
    const fields = {
      op,
      path: request.path,
      ms,
      phase,
      phases: Object.fromEntries(phases),
      accepted: acceptedAfter(request, replication),
      error: code === 0 ? undefined : errorName(code),
      zxid: header && formatZxid(header.zxid),
      session: client?.session === undefined ? undefined : formatSessionId(client.session),
      address: client?.address,
      suppressed: suppressed > 0 ? suppressed : undefined,
    };
    this.#logger.warn(fields, `slow request: ${op} took ${ms} ms, ${phaseMs} ms of it in ${phase}`);
  }
}

/** Splits the latency into consecutive phases: pairs of name and milliseconds. */
function phasesOf(request: Finished, replication: Replication | undefined): [string, number][] {
  const phases: [string, number][] = [];
  let from = request.receivedAt;
  for (const [phase, end] of Object.entries(endsOf(request, replication))) {
    if (end === undefined) continue;
    phases.push([phase, rounded(Math.max(0, end - from))]);
    from = Math.max(from, end);
  }
  return phases;
}

/** When each phase ended. The time of a phase whose end is unknown goes to the next one. */
function endsOf(request: Finished, replication: Replication | undefined): Record<string, number | undefined> {
  const { opcode, preparedAt, beganAt, repliedAt } = request;
  if (replication === undefined) return { [opcode === opcodes.sync ? 'sync' : 'queue']: beganAt, read: repliedAt };
  const { proposedAt, append, decidedAt } = replication;
  return {
    ...(preparedAt > 0 ? { prepare: preparedAt, propose: proposedAt } : { forward: proposedAt ?? append?.beganAt }),
    append: append?.endedAt,
    decide: decidedAt,
    apply: repliedAt,
  };
}

/** On a leader: the ACK latency of each member that has acknowledged, by server id. */
function acceptedAfter({ preparedAt }: Finished, replication: Replication | undefined): object | undefined {
  const proposedAt = replication?.proposedAt;
  if (preparedAt === 0 || proposedAt === undefined) return undefined;
  return Object.fromEntries(replication!.accepted.map(({ sid, now }) => [sid, rounded(now - proposedAt)]));
}

const rounded = (ms: number): number => Math.round(ms * 10) / 10;
