// Random choices of the load generator. Each connection has a sequence of its own, and the same one for every server.

/** Returns an integer from 0 to `below - 1`. */
export type Random = (below: number) => number;

/** A xorshift generator. The seed is scrambled, so that connections with adjacent numbers have nothing in common. */
export function randomOf(seed: number): Random {
  let state = Math.imul(seed + 1, 0x9e3779b1);
  state = Math.imul(state ^ (state >>> 15), 0x85ebca6b);
  return (below) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return Math.floor(((state >>> 0) / 2 ** 32) * below);
  };
}
