// The limits that model clients probe: a quota on their subtree, and the sizes of requests and transactions.

import type { Features } from '../knobs/features.ts';
import { bodyOf } from './requests.ts';
import type { ModelRequest, Write } from './requests.ts';

/** Root of the subtree used by the model clients, whose replies are checked against the reference tree model. */
export const home = '/v';
export const quotaRoot = '/zookeeper/quota';
export const usagePath = `${quotaRoot}${home}/zookeeper_stats`;

export function setQuota({ quotaNodes, quotaBytes }: Features): ModelRequest & { kind: 'multi' } {
  const limits = `count=-1,bytes=-1=;byteHardLimit=${quotaBytes || -1};countHardLimit=${quotaNodes || -1}`;
  const create = (path: string, value = ''): Write => ({ kind: 'create', path, value, mode: 'persistent' });
  const top = quotaRoot + home;
  return { kind: 'multi', parts: [create(top), create(`${top}/zookeeper_limits`, limits), create(usagePath)] };
}

const intBytes = 4;
/** Size of a transaction's header and digest. */
const envelopeBytes = 32 + 12;

/** Size of a request, including xid and opcode. */
export const frameBytes = (question: ModelRequest): number => 2 * intBytes + bodyOf(question).length;

/** Size of the transaction if the request succeeds. Only sets are counted, since no other write comes near the limit. */
export function txnBytes(question: ModelRequest): number {
  const size = (part: ModelRequest): number =>
    part.kind === 'set' ? 3 * intBytes + part.path.length + part.value.length : 0;
  if (question.kind !== 'multi') return envelopeBytes + size(question);
  return question.parts.reduce((sum, part) => sum + 2 * intBytes + size(part), envelopeBytes + intBytes);
}

/** Size of the transaction that ends a session and lists these ephemerals. */
export const closeBytes = (paths: readonly string[]): number =>
  paths.reduce((sum, path) => sum + intBytes + path.length, envelopeBytes + intBytes);

/** A write whose size, by `measure`, is exactly `bytes`. */
export function writeOfSize(bytes: number, measure: (question: ModelRequest) => number, isMulti = false): ModelRequest {
  const set = (value: string): Write => ({ kind: 'set', path: home, value, version: -1 });
  const write = (value: string): ModelRequest =>
    isMulti ? { kind: 'multi', parts: [set('0'), set(value)] } : set(value);
  return write('.'.repeat(bytes - measure(write(''))));
}
