// Filters and shortens the paths in a response.

import { pathLengthMax } from '@corral/member';

/** Truncates a path for display: it can be a megabyte long, and a response lists a hundred. */
export const shownPath = (path: string): string =>
  path.length > pathLengthMax ? `${path.slice(0, pathLengthMax)}…` : path;

/** True if `path` equals the filter's path or, unless `exact`, is below it. An empty filter matches all. */
export const isWithin = (path: string, filter: { path?: string | undefined; exact?: boolean }): boolean =>
  filter.path === undefined ||
  path === filter.path ||
  (filter.exact !== true &&
    (filter.path === '/' || (path.startsWith(filter.path) && path[filter.path.length] === '/')));
