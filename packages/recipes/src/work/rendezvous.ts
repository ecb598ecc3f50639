// Rendezvous hashing: every partition goes to the member with the highest hash of both names. All members compute the
// same result, and a change of one member moves only its own partitions.

const offset = 0xcbf29ce484222325n;
const prime = 0x100000001b3n;

/** FNV-1a over UTF-8 with a final mix, because similar names barely change FNV's high bits. */
function hash(text: string): bigint {
  let h = offset;
  for (const byte of new TextEncoder().encode(text)) h = BigInt.asUintN(64, (h ^ BigInt(byte)) * prime);
  h = BigInt.asUintN(64, (h ^ (h >> 33n)) * 0xff51afd7ed558ccdn);
  return h ^ (h >> 33n);
}

/** Maps each partition to its owner. */
export function rendezvous(parts: readonly string[], members: readonly string[]): Record<string, string> {
  const map = new Map<string, string>();
  for (const part of [...parts].sort()) {
    let best = -1n;
    for (const member of members) {
      const score = hash(`${member}\0${part}`);
      if (score <= best) continue;
      best = score;
      map.set(part, member);
    }
  }
  return Object.fromEntries(map);
}
