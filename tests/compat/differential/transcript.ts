// The bytes that connections received, in order, and the tree that was left.

import type { Acl, Stat } from '../../harness/wire/jute.ts';
import type { Step } from './steps.ts';

/** A zxid or session id, or its placeholder after normalization. */
export type ServerValue = bigint | string;
export type ShownStat = { [Key in keyof Stat]: Stat[Key] | string };

/** The fields of an answer. */
export interface Body {
  type?: number;
  err?: number;
  path?: string | null;
  stat?: ShownStat | 'shared';
  data?: string | null;
  names?: readonly string[] | string | null;
  count?: number | string;
  acl?: readonly Acl[] | null;
  who?: readonly string[];
  code?: number;
  token?: Buffer | null;
  /** For a multi: its results, and the type and error of its end marker. */
  results?: readonly Body[];
  end?: readonly number[];
  /** Trailing bytes after the last field, or the whole body if it cannot be decoded. */
  rest?: string;
  unreadable?: string;
}

/** An answer, an event, or something else that happened to a connection; also a node of the tree. */
export interface TranscriptEntry extends Body {
  /** The step during which it came. */
  at?: number;
  op?: string;
  step?: Step;
  zxid?: ServerValue;
  xid?: number | string;
  body?: Body;
  event?: number;
  state?: number;
  opened?: number;
  session?: ServerValue;
  refused?: number | string;
  unanswered?: readonly string[];
  silent?: boolean;
  closed?: boolean;
}

export interface Line {
  readonly name: number;
  entries: TranscriptEntry[];
}

export interface Transcript {
  readonly lines: readonly Line[];
  readonly tree: readonly TranscriptEntry[];
  /** In the order in which they were opened. */
  readonly sessions: readonly bigint[];
}
