// Collects all members' views of one session, like `corral session why`. It queries only the addresses in
// `console.members`, and never forwards the caller's credentials.

import { apiBase, endOf, onOwnClock, sessionView, verdictOf } from '@corral/api';
import type { Autopsy, SessionView } from '@corral/api';
import { hostNameOf } from '../../common/known-hosts.ts';
import { reasonOf } from '../../../admin-client/index.ts';
import { getJson } from '../../../admin-client/member-api.ts';
import type { Transport } from '../../../admin-client/member-api.ts';
import { memberUrlOf } from '../../../config/settings-console.ts';
import { dialHost } from '../../../net/dial-host.ts';
import { dialTls } from '../../../net/tls.ts';
import { sessionIdOf } from '../../../sessions/reports.ts';
import type { Call } from '../context/call.ts';

type Facts = Call['facts'];
type Unheard = Autopsy['unheard'][number];

/** Timeout for querying one member. It is short, so that a stalled member does not block the console. */
const timeoutMs = 3000;

/** Explains a session's fate from all members' records. Never rejects: failed members are listed in `unheard`. */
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
  // Use console.token only for administrators: being local to this server must not grant access to other members.
  if (url.startsWith('https:') && facts.config.consoleToken !== undefined && !caller.isAdministrator())
    return { server, url, reason: 'this server queries other members only for an administrator; log in as one' };
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const askedAt = Date.now();
    const viewUrl = new URL(`${url}${apiBase}/sessions/${id}/view`);
    const { data: view } = sessionView.safeParse(await getJson(viewUrl, transportTo(viewUrl, facts), signal));
    if (view === undefined) throw new Error('the response is not a valid session record');
    if (view.server !== server)
      throw new Error(`server ${view.server} answers at the address of this member; check console.members`);
    return onOwnClock(view, askedAt, Date.now());
  } catch (error) {
    return { server, url, reason: reasonOf(signal.aborted ? signal.reason : error, timeoutMs) };
  }
}

function transportTo(url: URL, { config, security: { adminTls } }: Facts): Transport {
  const host = hostNameOf(url.host);
  return {
    dial: (port, signal) => dialHost({ host, port, signal }),
    startTls: adminTls && ((raw) => dialTls(raw, adminTls, host)),
    token: config.consoleToken,
  };
}
