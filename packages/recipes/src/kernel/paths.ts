// Helpers for node paths.

export const join = (dir: string, name: string): string => (dir === '/' ? `/${name}` : `${dir}/${name}`);
export const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

/** Returns the name if it is exactly one path segment; otherwise throws a RangeError. */
export function childName(what: string, name: string): string {
  if (typeof name === 'string' && name !== '' && name !== '.' && name !== '..' && !name.includes('/')) return name;
  throw new RangeError(`${what} must be a valid node name without '/', not ${JSON.stringify(name)}`);
}
