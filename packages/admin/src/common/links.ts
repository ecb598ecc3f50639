// Links between the pages of the admin server. They are relative, because a proxy may add a path prefix.

import type { FastifyRequest } from 'fastify';

export const consolePath = '/ui/';

export const pathOf = ({ url }: FastifyRequest): string => url.split('?')[0];

/** The absolute path `target`, relative to the requested page. */
export function linkTo(target: string, request: FastifyRequest): string {
  const depth = pathOf(request).split('/').length - 2;
  return (depth > 0 ? '../'.repeat(depth) : './') + target.slice(1);
}

/** A page with a link to `base + name` for each name. */
export const linkPage = (base: string, names: readonly string[], request: FastifyRequest): string =>
  names.map((name) => `<a href="${linkTo(base + name, request)}">${name}</a>\n<br/>\n`).join('');
