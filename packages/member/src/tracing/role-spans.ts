// Spans for election, discovery and synchronization, derived from the member's phase after each step. All members that
// join an epoch share one trace, rooted at the leader's span.

import type { ZabNode } from '@corral/core';
import { formatZxid } from '@corral/protocol';
import { childOf, newSpanId, newTraceId, sharedIds } from './span.ts';
import type { Span } from './span.ts';

type Phase = 'resting' | 'election' | 'discovery' | 'synchronisation' | 'serving';

const order: readonly Phase[] = ['resting', 'election', 'discovery', 'synchronisation', 'serving'];

function phaseOf(zab: ZabNode): Phase {
  if (zab.isServing) return 'serving';
  const phase = zab.role?.phase;
  if (phase === undefined) return zab.state === 'looking' ? 'election' : 'resting';
  return phase === 'connecting' || phase === 'discovery' ? 'discovery' : 'synchronisation';
}

export class RoleSpans {
  #phase: Phase = 'resting';
  /** The Zab phases of the current attempt to join a quorum, with their start times. */
  #begun: { readonly phase: Phase; readonly at: number }[] = [];

  /** Call after each engine input. If it ended an attempt to join a quorum, returns the spans of that attempt. */
  stepped(zab: ZabNode, now: number): Span[] | undefined {
    const phase = phaseOf(zab);
    if (phase === this.#phase) return undefined;
    const isOver = phase === 'serving' || order.indexOf(phase) < order.indexOf(this.#phase);
    const spans = isOver && this.#begun.length > 0 ? this.#spans(zab, now, phase === 'serving') : undefined;
    if (isOver) this.#begun = [];
    if (phase !== 'serving' && phase !== 'resting') this.#begun.push({ phase, at: now });
    this.#phase = phase;
    return spans;
  }

  #spans(zab: ZabNode, end: number, isServing: boolean): Span[] {
    const start = this.#begun[0].at;
    const error = `the role ended during ${this.#phase}`;
    const whole: Span = isServing
      ? { ...established(zab), start, end }
      : { traceId: newTraceId(), spanId: newSpanId(), parentId: undefined, name: 'join', start, end, error };
    const phases = this.#begun.map(({ phase, at }, i) => childOf(whole, phase, at, this.#begun[i + 1]?.at ?? end));
    return [whole, ...phases];
  }
}

function established({ local, state, role, leaderSid = -1 }: ZabNode): Omit<Span, 'start' | 'end'> {
  const { current: epoch, historyId = 0 } = local.epochs;
  // Derive the trace id from the data's history id too, so that ensembles sharing a collector get distinct traces.
  const root = sharedIds('epoch', Math.abs(historyId), epoch, leaderSid);
  const attributes = {
    'zookeeper.epoch': epoch,
    'zookeeper.leader.id': leaderSid,
    'zookeeper.zxid': formatZxid(local.history.last),
    ...(role !== undefined && 'sync' in role && { 'zookeeper.sync.kind': role.sync.kind }),
  };
  if (state === 'leading') return { ...root, parentId: undefined, name: 'lead', attributes };
  const name = state === 'observing' ? 'observe' : 'follow';
  return { traceId: root.traceId, spanId: newSpanId(), parentId: root.spanId, name, attributes };
}
