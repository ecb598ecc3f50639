// Connects a leader's request pipeline to Zab, which takes each transaction as the bytes of its log record.

import type { LeasedMembers } from '../contract/clients.ts';
import { appendRecord } from '../log/log-codec.ts';
import { moveData } from '../log/txn-views.ts';
import type { Ordering } from '../pipeline/context/ordering.ts';
import type { Proposer } from '../zab/zab.ts';

export function leadingOrdering(
  proposer: Proposer,
  members: LeasedMembers | undefined,
  leaderServes: boolean,
): Ordering {
  return {
    kind: 'leading',
    members,
    lastZxid: proposer.epochStart,
    rejectsClients: !leaderServes,
    propose: (header, txn, digest) => {
      const out = proposer.begin(header.zxid);
      const start = appendRecord(out, header, txn, digest);
      moveData(txn, out.bytes, start);
      return proposer.end(header.zxid, out.bytes.subarray(start, out.length - 1));
    },
    confirm: (done) => proposer.confirm(done),
    moved: (session, from) => proposer.moved(session, from),
    plan: (request, zxid) => proposer.plan(request, request.version, zxid),
    reconfigure: (zxid, config) => proposer.reconfigure(zxid, config),
  };
}
