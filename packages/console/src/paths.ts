// Helpers for znode paths.

/** The paths from the root down to a node: `/`, `/a`, `/a/b`. */
export function lineage(path: string): string[] {
  const ends = [...path.matchAll(/\/[^/]+/g)].map(({ index, 0: part }) => index + part.length);
  return ['/', ...ends.map((end) => path.slice(0, end))];
}
