// The history that Apache's leader sends to a learner before NEWLEADER.

import { counterOf, epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { QuorumLink } from './peer-link.ts';
import { entriesIn } from './parts.ts';
import type { Parts } from './parts.ts';

/** The leader's record of a learner. */
export interface Peer {
  readonly line: QuorumLink;
  sid: number;
  isObserver: boolean;
  stage: 'new' | 'greeted' | 'informed' | 'promised' | 'sent' | 'synchronized' | 'serving';
  /** The learner's last zxid, from its ACKEPOCH. */
  last: Zxid;
  /** The learner is dropped unless a packet arrives by this time. */
  deadline: number;
  /** Acknowledged proposals. Apache's ACKs are not cumulative. */
  readonly acked: Set<Zxid>;
}

/** Sends DIFF, TRUNC or SNAP. `stateZxid` labels the leader's state: (epoch, 0) until its first commit. */
export function sendHistory(parts: Parts, peer: Peer, stateZxid: Zxid): void {
  const { app, local, ghost } = parts;
  const { line, last } = peer;
  const committed = app.applied;
  const kind = last === stateZxid ? 'diff' : choose(parts, last);
  if (!ghost.apache.has(peer.sid)) ghost.markIfKnown(`${kind} from Apache`);
  line.send(kind, kind === 'snap' || last === stateZxid ? stateZxid : committed);
  const after = kind === 'snap' ? sendSnapshot(parts, line, stateZxid) : last;
  for (const { zxid, payload } of entriesIn(parts, after, committed)) {
    ghost.mark('Apache repeats what its snapshot has', kind === 'snap');
    line.send('proposal', zxid, payload);
    line.send('commit', zxid);
  }
  if (peer.isObserver) return;
  for (const { zxid, payload } of entriesIn(parts, committed, local.history.last)) {
    ghost.mark('Apache sends uncommitted proposals before NEWLEADER');
    line.send('proposal', zxid, payload);
  }
}

function choose({ app: { applied }, local: { history } }: Parts, last: Zxid): 'diff' | 'trunc' | 'snap' {
  if (last <= 0 || last < history.base) return 'snap';
  if (counterOf(last) === 0) return last <= applied ? 'diff' : 'snap';
  if (last <= applied) return history.continues(last) ? 'diff' : 'snap';
  // Apache truncates every learner that is ahead. That is safe only if both histories agree up to the truncation point.
  return epochOf(last) === epochOf(applied) || history.continues(last) ? 'trunc' : 'snap';
}

/** Streams a snapshot to the learner. Returns the zxid after which the leader must send transactions. */
function sendSnapshot({ app, ghost }: Parts, line: QuorumLink, stateZxid: Zxid): Zxid {
  ghost.mark('Apache names a snapshot after the start of its epoch', stateZxid !== app.applied);
  const source = app.snapshot('stream');
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) line.out.raw(chunk);
  // Apache queues transactions first and takes the snapshot later, so the last few may be in both.
  return (stateZxid - (counterOf(stateZxid) % 3)) as Zxid;
}
