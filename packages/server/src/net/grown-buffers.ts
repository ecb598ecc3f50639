// Output buffers that have grown for large replies. Making one anew costs more than sending it, so a client that reads large
// values keeps its buffer for a moment. The limits keep many such clients from taking much memory.

import type { JuteWriter } from '@corral/protocol';

export const firstCapacity = 1024;
/** Every connection may keep a buffer of this size for good. */
const keptCapacity = 65536;
export const grown = { capacityMax: 256 << 10, countMax: 128, keptMs: 1000 } as const;

const kept = new Set<JuteWriter>();

/** Empties a buffer whose bytes have been sent. */
export function reuse(out: JuteWriter): void {
  out.clear();
  if (out.bytes.length <= keptCapacity) return;
  if (out.bytes.length > grown.capacityMax || (kept.size === grown.countMax && !kept.has(out))) {
    out.detach(firstCapacity);
    return;
  }
  if (kept.size === 0) setTimeout(shrink, grown.keptMs).unref();
  kept.add(out);
}

function shrink(): void {
  // A buffer that holds replies comes back to `reuse` when they have been sent.
  for (const out of kept) if (out.length === 0) out.detach(firstCapacity);
  kept.clear();
}
