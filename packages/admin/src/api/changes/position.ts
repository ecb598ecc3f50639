// A position in the change stream: `1-HISTORY-ZXID-TIME`, where 1 is the version of this format. A zxid alone is
// ambiguous: another ensemble has the same zxids, and so has a data directory that was rolled back to a copy.

import { formatZxid } from '@corral/protocol';

export interface Position {
  /** Id of the transaction history, equal on all members. */
  readonly history: string;
  readonly zxid: number;
  /** The time in the header of the transaction `zxid`; 0 if it is unknown. */
  readonly time: number;
}

export const positionText = ({ history, zxid, time }: Position): string => `1-${history}-${formatZxid(zxid)}-${time}`;

export function parsePosition(text: string): Position | undefined {
  const found = /^1-([\da-f]{16})-(0x[\da-f]{1,14})-(-?\d{1,16})$/.exec(text);
  return found === null ? undefined : { history: found[1], zxid: Number(found[2]), time: Number(found[3]) };
}
