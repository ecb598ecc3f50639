// The history that Apache's leader sends to a learner before NEWLEADER.

import { counterOf, epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Line } from './peer-link.ts';
import { entriesIn } from './parts.ts';
import type { Parts } from './parts.ts';

/** A learner as its leader knows it. */
export interface Peer {
  readonly line: Line;
  sid: number;
  isObserver: boolean;
  stage: 'new' | 'greeted' | 'informed' | 'promised' | 'sent' | 'synchronised' | 'serving';
  /** End of its history when it promised the epoch. */
  last: Zxid;
  /** It is dropped unless it is heard by then. */
  deadline: number;
  /** Proposals that it has acknowledged: one does not stand for those before it. */
  readonly acked: Set<Zxid>;
}

/** `stateZxid`: the leader's name for its state, which is the start of its epoch until it decides something there. */
export function sendHistory(parts: Parts, peer: Peer, stateZxid: Zxid): void {
  const { app, known, ghost } = parts;
  const { line, last } = peer;
  const decided = app.applied;
  const kind = last === stateZxid ? 'diff' : choose(parts, last);
  if (!ghost.apache.has(peer.sid)) ghost.markIfKnown(`${kind} from Apache`);
  line.send(kind, kind === 'snap' || last === stateZxid ? stateZxid : decided);
  const after = kind === 'snap' ? sendSnapshot(parts, line, stateZxid) : last;
  for (const { zxid, payload } of entriesIn(parts, after, decided)) {
    ghost.mark('Apache repeats what its snapshot has', kind === 'snap');
    line.send('proposal', zxid, payload);
    line.send('commit', zxid);
  }
  if (peer.isObserver) return;
  for (const { zxid, payload } of entriesIn(parts, decided, known.history.last)) {
    ghost.mark('Apache sends undecided proposals before NEWLEADER');
    line.send('proposal', zxid, payload);
  }
}

function choose({ app: { applied }, known: { history } }: Parts, last: Zxid): 'diff' | 'trunc' | 'snap' {
  if (last <= 0 || last < history.base) return 'snap';
  if (counterOf(last) === 0) return last <= applied ? 'diff' : 'snap';
  if (last <= applied) return history.continues(last) ? 'diff' : 'snap';
  // Apache cuts every longer history. That is only safe where the two are known to agree up to the cut.
  return epochOf(last) === epochOf(applied) || history.continues(last) ? 'trunc' : 'snap';
}

/** Returns the zxid after which transactions follow. */
function sendSnapshot({ app, ghost }: Parts, line: Line, stateZxid: Zxid): Zxid {
  ghost.mark('Apache names a snapshot after the start of its epoch', stateZxid !== app.applied);
  const source = app.snapshot('stream');
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) line.out.raw(chunk);
  // Apache queues transactions first and takes the snapshot later, so the last few may be in both.
  return (stateZxid - (counterOf(stateZxid) % 3)) as Zxid;
}
