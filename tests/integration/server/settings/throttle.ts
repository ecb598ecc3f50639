// The rate limit settings at and near their bounds, on a virtual clock.

import type { FlatSettings } from '@corral/config';
import { errorCodes } from '@corral/protocol';
import type { MemoryReplica } from '../../../../packages/core/src/testing/memory-replica.ts';
import type { Greeting, TestClient } from '../../../../packages/core/src/testing/test-client.ts';
import { replicaOf } from './core.ts';
import { proof } from './proof.ts';
import type { Proofs } from './proof.ts';

const on = (look: (replica: MemoryReplica) => unknown) => (settings: FlatSettings) => look(replicaOf(settings));
const count = (times: number, succeeds: () => boolean): number =>
  Array.from({ length: times }, succeeds).filter(Boolean).length;
const greeted = (replica: MemoryReplica, greeting: Greeting = {}, times = 20): number =>
  count(times, () => replica.connect(greeting).welcome !== undefined);
const answered = (client: TestClient): number => count(10, () => client.exists('/').err === 0);

const byIdentity = on((replica) =>
  ['bob:pw', 'bob:pw', 'bob:other'].map((credential) => {
    const client = replica.connect();
    client.authenticate('digest', credential);
    return answered(client);
  }),
);

const refilled = on((replica) => {
  greeted(replica);
  replica.pass(4);
  return greeted(replica);
});

/** Empties the bucket, asks again 2 ms later, and counts who of 8 gets in when it is nearly full. */
const afterOverload = on((replica) => {
  greeted(replica);
  replica.pass(2);
  replica.connect();
  replica.pass(900);
  return greeted(replica, {}, 8);
});

const bucket = { connection_throttle_tokens: 10 };
const shedding = {
  ...bucket,
  connection_throttle_fill_time: 100,
  connection_throttle_freeze_time: 1,
  connection_throttle_drop_increase: 0.5,
  connection_throttle_drop_decrease: 0.25,
};
const weighted = { connection_throttle_tokens: 4, connection_throttle_weight_enabled: true };
const renewals = on((replica) => greeted(replica, { sessionId: 7n }));

/** The error codes of a read that waits for 500 ms behind the write of another client, before and after that is done. */
const behindWrite = on((replica) => {
  const [writer, reader] = [replica.connect(), replica.connect()];
  replica.isLogHeld = true;
  writer.submit('setData', { path: '/', data: null, version: -1 });
  replica.settle();
  reader.submit('exists', { path: '/', watch: false });
  replica.settle();
  replica.pass(500);
  const before = reader.replies();
  replica.releaseLog();
  return [before, reader.replies(), [reader.exists('/')]].map((replies) => replies.at(0)?.err);
});

/** True if a request of 1021 bytes ends its connection. */
const isCutOff = on((replica) => {
  const client = replica.connect();
  client.submit('setData', { path: '/', data: new Uint8Array(1000), version: -1 });
  replica.settle();
  return client.isClosed;
});

const refusing = { 'budget.mode': 'refuse' };

export const throttleProofs: Proofs = {
  budgetPerAddress: proof(
    { 0: 20, 12: 12 },
    on((replica) => answered(replica.connect()) + answered(replica.connect())),
    refusing,
  ),
  budgetPerIdentity: proof({ 0: [10, 10, 10], 12: [10, 2, 10] }, byIdentity, refusing),
  // A request of `answered` and its reply count as 82 bytes. The one that exceeds the budget still passes.
  budgetBytesPerAddress: proof({ 0: [10, 10, 10], 1000: [10, 3, 0] }, byIdentity, refusing),
  budgetBytesPerIdentity: proof({ 0: [10, 10, 10], 1000: [10, 3, 10] }, byIdentity, refusing),
  budgetMode: proof(
    { refuse: 2, delay: 5 },
    on((replica) => {
      const client = replica.connect();
      for (let i = 0; i < 5; i++) client.submit('exists', { path: '/', watch: false });
      replica.settle();
      replica.pass(2000);
      return client.replies().filter(({ err }) => err === 0).length;
    }),
    { 'budget.perAddress': 2 },
  ),
  authFailuresPerMinute: proof({ 0: 20, 5: 5 }, renewals),
  largeRequestThreshold: proof({ 1020: true, 1021: false, '-1': false }, isCutOff, { largeRequestMaxBytes: 500 }),
  largeRequestMaxBytes: proof({ 1020: true, 1021: false }, isCutOff, { largeRequestThreshold: 500 }),
  requestThrottleMaxRequests: proof({ 1: [undefined, 0, 0], 2: [0, undefined, 0] }, behindWrite),
  throttledOpWaitTimeMs: proof({ 499: [undefined, errorCodes.ThrottledOp, 0], 500: [undefined, 0, 0] }, behindWrite, {
    request_throttle_max_requests: 1,
  }),
  connectionTokens: proof({ 0: 20, 7: 7 }, on(greeted)),
  connectionFillMs: proof({ 1: 4, 2: 2 }, refilled, bucket),
  connectionFillCount: proof({ 2: 8, 100: 10 }, refilled, bucket),
  connectionFreezeMs: proof({ '-1': 8, 1: 4 }, afterOverload, shedding),
  connectionDropIncrease: proof({ 0.25: 6, 1: 0 }, afterOverload, shedding),
  connectionDecreaseRatio: proof({ 0: 4, 0.2: 6 }, afterOverload, shedding),
  connectionDropDecrease: proof({ 0: 4, 0.5: 8 }, afterOverload, {
    ...shedding,
    connection_throttle_decrease_ratio: 0.2,
  }),
  connectionWeighted: proof({ false: 4, true: 6 }, renewals, weighted),
  connectionGlobalWeight: proof({ 3: 6, 5: 10 }, renewals, weighted),
  connectionRenewWeight: proof({ 1: 12, 4: 3 }, renewals, weighted),
  connectionLocalWeight: proof(
    { 1: 12, 2: 6 },
    (settings) => greeted(replicaOf(settings, { localSessionsEnabled: true })),
    weighted,
  ),
};
