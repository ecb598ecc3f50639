// The story of one session from all members. This server asks the others for their views as `corral session why` does, but
// only at the addresses of `console.members`, and never with the credentials of its caller.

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

/** The console of a healthy member must stay usable while another member stands still. */
const answerMsMax = 3000;
/** Far more than the largest view, and little enough to be parsed in one turn. */
const answerBytesMax = 64 * 1024;

/** Never rejects: a member that does not answer is a part of the result. */
export async function autopsyOf(id: string, call: Call): Promise<Autopsy> {
  const { facts } = call;
  const own = facts.sessions.view(sessionIdOf(id)!);
  const others = [...(facts.ensemble()?.config.members.keys() ?? [])].filter((server) => server !== own.server);
  const answers = await Promise.all(others.map((server) => ask(server, id, call)));
  const all = [own, ...answers].sort((a, b) => a.server - b.server);
  const views = all.filter((one) => 'session' in one);
  return { verdict: verdictOf(views), end: endOf(views) ?? null, views, unheard: all.filter((one) => 'reason' in one) };
}

async function ask(server: number, id: string, { facts, caller }: Call): Promise<SessionView | Unheard> {
  const url = memberUrlOf(facts.config.consoleMembers, server);
  if (url === undefined) return { server, url: null, reason: 'console.members does not name its address' };
  // A caller may inspect this server just because it is on this machine. The token must not take it to the others.
  if (url.startsWith('https:') && facts.config.consoleToken !== undefined && !caller.isAdministrator())
    return { server, url, reason: 'this server asks it only for an administrator; log in as one' };
  const signal = AbortSignal.timeout(answerMsMax);
  try {
    const askedAt = Date.now();
    const { data: view } = sessionView.safeParse(
      await getJson(new URL(`${url}${apiBase}/sessions/${id}/view`), facts, signal),
    );
    if (view === undefined) throw new Error('its answer is not the view of a session');
    if (view.server !== server) throw new Error(`server ${view.server} answers there; check console.members`);
    return onOwnClock(view, askedAt, Date.now());
  } catch (error) {
    return { server, url, reason: reasonOf(signal.aborted ? signal.reason : error, answerMsMax) };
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
    // A failure after the head of the answer also ends its body, which reports it.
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
    throw new Error('it refuses this server; the members need HTTPS and the same console.token');
  if (statusCode !== 200) throw new Error(`it answers with the status ${statusCode}; is its console on?`);
  let body = Buffer.alloc(0);
  for await (const chunk of response as AsyncIterable<Buffer>) {
    body = Buffer.concat([body, chunk]);
    if (body.length > answerBytesMax) throw new Error('its answer is too long');
  }
  try {
    return JSON.parse(body.toString());
  } catch {
    return undefined; // the parser's message would quote the answer
  }
}
