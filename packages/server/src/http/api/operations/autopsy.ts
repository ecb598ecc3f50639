// Collects all members' views of one session, like `corral session why`. It queries only the addresses in
// `console.members`, and never forwards the caller's credentials.

import { once } from 'node:events';
import { get } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { apiBase, endOf, onOwnClock, sessionView, verdictOf } from '@corral/api';
import type { Autopsy, SessionView } from '@corral/api';
import { hostNameOf } from '../../common/known-hosts.ts';
import { reasonOf } from '../../../admin-client/index.ts';
import { memberUrlOf } from '../../../config/settings-console.ts';
import { dialHost } from '../../../net/dial-host.ts';
import { dialTls } from '../../../net/tls.ts';
import { sessionIdOf } from '../../../sessions/reports.ts';
import type { Call } from '../context/call.ts';

type Facts = Call['facts'];
type Unheard = Autopsy['unheard'][number];

/** Short, so that a stalled member does not make this console unusable. */
const timeoutMs = 3000;
/** Far more than the largest view, and little enough to be parsed in one turn. */
const responseBytesMax = 64 * 1024;

/** Never rejects: a member that does not answer is a part of the result. */
export async function autopsyOf(id: string, call: Call): Promise<Autopsy> {
  const { facts } = call;
  const own = facts.sessions.view(sessionIdOf(id)!);
  const others = [...(facts.ensemble()?.config.members.keys() ?? [])].filter((server) => server !== own.server);
  const answers = await Promise.all(others.map((server) => fetchView(server, id, call)));
  const all = [own, ...answers].sort((a, b) => a.server - b.server);
  const views = all.filter((one) => 'session' in one);
  return { verdict: verdictOf(views), end: endOf(views) ?? null, views, unheard: all.filter((one) => 'reason' in one) };
}

async function fetchView(server: number, id: string, { facts, caller }: Call): Promise<SessionView | Unheard> {
  const url = memberUrlOf(facts.config.consoleMembers, server);
  if (url === undefined) return { server, url: null, reason: 'console.members does not name its address' };
  // A caller may be trusted only for being local. That must not extend to other members through console.token.
  if (url.startsWith('https:') && facts.config.consoleToken !== undefined && !caller.isAdministrator())
    return { server, url, reason: 'this server queries other members only for an administrator; log in as one' };
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const askedAt = Date.now();
    const { data: view } = sessionView.safeParse(
      await getJson(new URL(`${url}${apiBase}/sessions/${id}/view`), facts, signal),
    );
    if (view === undefined) throw new Error('the response is not a session view');
    if (view.server !== server) throw new Error(`server ${view.server} answers there; check console.members`);
    return onOwnClock(view, askedAt, Date.now());
  } catch (error) {
    return { server, url, reason: reasonOf(signal.aborted ? signal.reason : error, timeoutMs) };
  }
}

/** Follows no redirect. The token goes only to a server with a trusted certificate: any process could hold a plain port. */
async function getJson(url: URL, { config, security }: Facts, signal: AbortSignal): Promise<unknown> {
  const isSecure = url.protocol === 'https:';
  const tls = isSecure ? security.adminTls : undefined;
  if (isSecure && tls === undefined)
    throw new Error('this server needs admin.forceHttps or admin.portUnification to call an https address');
  const token = tls && config.consoleToken?.reveal();
  const host = hostNameOf(url.host);
  const raw = dialHost({ host, port: Number(url.port) || (isSecure ? 443 : 80), signal });
  try {
    await once(raw, 'connect');
    const socket = tls === undefined ? raw : await dialTls(raw, tls, host);
    const headers = { host: url.host, ...(token !== undefined && { authorization: `Bearer ${token}` }) };
    const request = get({ createConnection: () => socket, path: url.pathname, headers });
    // An error after the response headers is reported by the body stream.
    request.on('error', () => undefined);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return await bodyOf(response);
  } finally {
    raw.destroy();
  }
}

async function bodyOf(response: IncomingMessage): Promise<unknown> {
  const { statusCode = 0 } = response;
  if (statusCode === 401 || statusCode === 403)
    throw new Error('the member refuses this server; all members need HTTPS and the same console.token');
  if (statusCode !== 200) throw new Error(`the member responded with status ${statusCode}; is its console on?`);
  let body = Buffer.alloc(0);
  for await (const chunk of response as AsyncIterable<Buffer>) {
    body = Buffer.concat([body, chunk]);
    if (body.length > responseBytesMax) throw new Error('the response is too long');
  }
  try {
    return JSON.parse(body.toString());
  } catch {
    return undefined; // the parser's message would quote the answer
  }
}
