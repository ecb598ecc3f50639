// Reads the bodies of replies, for simulated clients and for packet descriptions.

import { ops } from '@corral/protocol';
import type { JuteReader } from '@corral/protocol';

export const readChildren = (body: JuteReader): string[] =>
  (ops.getChildren.response.read(body).children ?? []).map((name) => name ?? '');

/** The error code of the operation that failed a multi; 0 if the multi succeeded. */
export function readMultiError(body: JuteReader): number {
  for (;;) {
    const [type, isLast] = [body.int(), body.bool(), body.int()];
    if (type >= 0 || isLast) return 0;
    const error = body.int();
    if (error !== 0) return error;
  }
}
