// ZooKeeper's path rules: validation, and splitting into parent and name. Paths are compared by code unit and never
// normalized.

/** Why a path is invalid, or undefined for a valid one. The root alone may end with a slash. */
export function pathProblem(path: string): string | undefined {
  if (typeof path !== 'string') return 'a path must be a string';
  if (path.length === 0) return 'a path must not be empty';
  if (path.charCodeAt(0) !== slash) return 'a path must start with /';
  if (path.length === 1) return undefined;
  if (path.charCodeAt(path.length - 1) === slash) return 'a path must not end with /';
  return elementProblem(path);
}

const slash = 47;
const dot = 46;

function elementProblem(path: string): string | undefined {
  let elementStart = 1;
  for (let at = 1; at <= path.length; at++) {
    const unit = at === path.length ? slash : path.charCodeAt(at);
    if (unit === slash) {
      const length = at - elementStart;
      if (length === 0) return `empty element at index ${at}`;
      const dots = length <= 2 && path.charCodeAt(elementStart) === dot && path.charCodeAt(at - 1) === dot;
      if (dots) return 'relative elements (. and ..) are not allowed';
      elementStart = at + 1;
    } else if (isForbidden(unit)) return `invalid character U+${unit.toString(16).padStart(4, '0')} at ${at}`;
  }
  return undefined;
}

/** True for UTF-16 units that znode paths forbid: control characters, surrogates, private use and specials. */
function isForbidden(unit: number): boolean {
  if (unit < 0x80) return unit < 0x20 || unit === 0x7f;
  return unit <= 0x9f || (unit >= 0xd800 && unit <= 0xf8ff) || unit >= 0xfff0;
}

export const isValidPath = (path: string): boolean => pathProblem(path) === undefined;

/** Path of the parent: `/` for a child of the root. The path must hold a slash. */
export function parentPath(path: string): string {
  const cut = path.lastIndexOf('/');
  return cut <= 0 ? '/' : path.slice(0, cut);
}

/** The last element of a path: `b` for `/a/b`. */
export const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** A sequential node's suffix: ten digits, or a minus sign and ten digits once the counter has wrapped. */
export function sequenceSuffix(counter: number): string {
  const digits = String(Math.abs(counter));
  return counter < 0 ? `-${digits.padStart(9, '0')}` : digits.padStart(10, '0');
}

export const childPath = (parent: string, name: string): string => (parent === '/' ? `/${name}` : `${parent}/${name}`);

/** Nodes that the server itself relies on; they cannot be deleted. */
export const systemPaths = {
  root: '/',
  zookeeper: '/zookeeper',
  config: '/zookeeper/config',
  quota: '/zookeeper/quota',
} as const;

const undeletable: ReadonlySet<string> = new Set(Object.values(systemPaths));
export const isUndeletable = (path: string): boolean => undeletable.has(path);

export const quotaLimitsName = 'zookeeper_limits';
export const quotaStatsName = 'zookeeper_stats';

/** A path relative to the root of a subtree: '' for `top`, and `/a/b` for a descendant. */
export const below = (top: string, path: string): string =>
  top === '/' ? (path === '/' ? '' : path) : path.slice(top.length);

/** The inverse of `below`. */
export const absolutePath = (top: string, path: string): string =>
  path === '' ? top : top === '/' ? path : `${top}${path}`;
