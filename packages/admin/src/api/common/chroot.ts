// Converts between the paths of API callers and those of the server. An empty chroot changes nothing.

import { createModes } from '@corral/protocol';

export const fullPath = (chroot: string, path: string): string => (path === '/' ? chroot || '/' : chroot + path);

/** The ancestors of the chroot are shown as `/`. */
export const relativePath = (chroot: string, path: string): string => path.slice(chroot.length) || '/';

/** The chroot of a scan's query, and the full path at which it begins. */
export function placeOf(query: { readonly chroot?: string | undefined; readonly path: string }) {
  const chroot = query.chroot === '/' ? '' : (query.chroot ?? '');
  return { chroot, top: fullPath(chroot, query.path) };
}

/** A request record with its full path. A sequential create keeps a final slash, or its node would leave the chroot. */
export function fullRequest<R>(chroot: string, request: R): R {
  const { path, flags } = request as { path?: string; flags?: number };
  if (chroot === '' || path === undefined) return request;
  const isSequential = flags === createModes.persistentSequential || flags === createModes.sequentialTtl;
  return { ...request, path: isSequential ? chroot + path : fullPath(chroot, path) };
}

const pathFields = new Set(['path', 'paths', 'kept', 'doubles', 'collisions']);

/** A response of a history route with relative paths. */
export function relativeJson<T>(chroot: string, value: T, field = ''): T {
  if (chroot === '' || value === null) return value;
  if (typeof value === 'string' && pathFields.has(field)) return relativePath(chroot, value) as T;
  if (Array.isArray(value)) return value.map((one: unknown) => relativeJson(chroot, one, field)) as T;
  if (typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, relativeJson(chroot, one, name)])) as T;
}
