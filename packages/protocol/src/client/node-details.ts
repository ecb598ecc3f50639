// Corral's extension of getACL, for copies: what a Stat and an ACL do not tell about a node.
//
// A mark follows the request's record, and the details follow the reply's. ZooKeeper ignores the mark. With the mark, a
// missing node is no error, because a copy needs the audience of its destination.

import type { JuteReader } from '../jute/reader.ts';
import type { JuteWriter } from '../jute/writer.ts';

export interface NodeDetails {
  readonly kind: 'persistent' | 'ephemeral' | 'container' | 'ttl' | 'missing';
  /** 0 unless it is a TTL node. */
  readonly ttlMs: number;
  /** Equal for two paths if the access rules let the same clients read them; undefined if they let everyone. */
  readonly audience: string | undefined;
}

/** ASCII "dtl1". */
const mark = 0x64746c31;

export const askForDetails = (to: JuteWriter): void => void to.int(mark);

export const asksForDetails = (from: JuteReader): boolean => from.remaining === 4 && from.int() === mark;

export function writeDetails(to: JuteWriter, { kind, ttlMs, audience }: NodeDetails): void {
  to.text(kind);
  to.longNumber(ttlMs);
  to.text(audience ?? null);
}

/** Undefined if the server does not know the extension. */
export function readDetails(from: JuteReader): NodeDetails | undefined {
  if (from.remaining === 0) return undefined;
  return { kind: from.text() as NodeDetails['kind'], ttlMs: from.longNumber(), audience: from.text() ?? undefined };
}
