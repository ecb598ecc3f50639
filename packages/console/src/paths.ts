// Helpers for znode paths.

/** The path of a child. */
export const joined = (parent: string, name: string): string => (parent === '/' ? `/${name}` : `${parent}/${name}`);

/** The paths from the root down to a node: `/`, `/a`, `/a/b`. */
export function lineage(path: string): string[] {
  const ends = [...path.matchAll(/\/[^/]+/g)].map(({ index, 0: part }) => index + part.length);
  return ['/', ...ends.map((end) => path.slice(0, end))];
}

/** A percent-encoded name in plain text. Any other name, such as `100%`, stays as it is. */
export function decodedName(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

/** A name for lists, but not for confirmations: decoded, and for a URL, as Dubbo registers it, without the query. */
export const shortName = (name: string): string => decodedName(name).replace(/^([\w+.-]+:\/\/[^?]*\?).+/s, '$1…');

/** True for the nodes that a server never deletes. */
export const isKept = (path: string): boolean => /^\/(zookeeper(\/(config|quota))?)?$/.test(path);
