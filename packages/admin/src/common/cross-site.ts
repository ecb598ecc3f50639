// Keeps pages of other sites from using the operator's browser to reach the admin server.

import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyRequest } from 'fastify';
import { lastEntryOf } from './caller-address.ts';
import type { KnownHosts } from './known-hosts.ts';
import { consolePath, pathOf } from './links.ts';
import { Refusal } from './refusal.ts';

/**
 * Over plain HTTP, only User-Agent may reveal a browser. A page cannot change it in a cross-origin request without a
 * preflight, which is refused.
 */
export const isFromBrowser = (headers: IncomingHttpHeaders): boolean =>
  ['sec-fetch-site', 'origin', 'referer'].some((name) => headers[name] !== undefined) ||
  /^Mozilla\/(?!.*PowerShell\/)/.test(headers['user-agent'] ?? '');

/**
 * After DNS rebinding, requests are same-origin. Over plain HTTP they have no Origin or Sec-Fetch-Site, and a page can omit
 * Referer and, in some browsers, set User-Agent. It cannot set Accept-Encoding: browsers list deflate there, except in a
 * Range request. They also add Accept-Language, which survives proxies that rewrite Accept-Encoding.
 */
export const mayBeFromPage = (headers: IncomingHttpHeaders): boolean =>
  isFromBrowser(headers) ||
  headers.range !== undefined ||
  headers['accept-language'] !== undefined ||
  !/^(gzip|identity)$/.test(headers['accept-encoding'] ?? 'identity');

/**
 * Returns a Refusal for a cross-site request. The Host header is not checked without `hosts` or with `allowsAnyHost`.
 */
export function crossSiteRefusal(
  request: FastifyRequest,
  hosts: KnownHosts | undefined,
  allowsAnyHost: boolean,
): Refusal | undefined {
  const { host, 'sec-fetch-site': site } = request.headers;
  // Refuse an unknown Host header: after DNS rebinding, the attacker's page still sends its own host name.
  if (!allowsAnyHost && host !== undefined && hosts?.includes(host) === false)
    return new Refusal(403, 'Unknown host: add this host name to admin.allowedHosts');
  if (hasForeignOrigin(request.headers, hosts) || (site === 'cross-site' && !isLinkToConsole(request)))
    return new Refusal(403, 'Requests from other sites are not allowed');
  return undefined;
}

function hasForeignOrigin(headers: IncomingHttpHeaders, hosts: KnownHosts | undefined): boolean {
  // Trust Sec-Fetch-Site, which no page can set, before comparing Origin with Host, which a proxy may rewrite.
  if (headers.origin === undefined || headers['sec-fetch-site'] === 'same-origin') return false;
  const origin = headers.origin.replace(/^https?:\/\//, '');
  const isForwarded = origin === lastEntryOf(headers['x-forwarded-host']) && hosts?.includes(origin) === true;
  return origin !== headers.host && !isForwarded;
}

/** Any site, such as a single sign-on page, may link to the console: its files hold no data and cannot be framed. */
function isLinkToConsole(request: FastifyRequest): boolean {
  const path = pathOf(request);
  const isNavigation = request.method === 'GET' && request.headers['sec-fetch-mode'] === 'navigate';
  return isNavigation && (path === '/' || `${path}/`.startsWith(consolePath));
}
