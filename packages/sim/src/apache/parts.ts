// The parts of a member that both of Apache's roles work with.

import type { RoleParts } from '@corral/core';
import { counterOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Ghost } from '../ghost/ghost.ts';
import type { Dialect } from './dialects.ts';

export interface Parts extends Pick<RoleParts, 'known' | 'disk' | 'term' | 'app'> {
  readonly dialect: Dialect;
  readonly ghost: Ghost;
}

export interface Entry {
  readonly zxid: Zxid;
  readonly payload: Uint8Array;
}

/** Rule 50: a peer has done something that makes a real server exit, hang or drop the connection. */
export function object({ ghost, known, dialect }: Parts, peer: number, what: string): void {
  ghost.fail(50, 'fit for Apache', `${known.options.sid} (Apache ${dialect.name}) gets from ${peer} ${what}`);
}

/** The transactions in (after, to] that memory still has. */
export function entriesIn({ known: { history } }: Parts, after: Zxid, to: Zxid): Entry[] {
  const entries: Entry[] = [];
  for (let i = history.indexAfter(after), end = history.indexAfter(to); i < end; i++) entries.push(history.at(i)!);
  return entries;
}

/** Lets memory forget old transactions, now that everything up to `zxid` is decided. */
export function settle({ known: { history } }: Parts, zxid: Zxid): void {
  if (zxid <= history.committed || counterOf(zxid) === 0) return;
  history.decide(zxid);
  history.trim(zxid);
}
