// Handlers for watches, identities, access rules, audit events and logins.

import { ProblemError } from '@corral/api';
import type { RouteOutput } from '@corral/api';
import { accessPath, shownIdentity } from '@corral/core';
import type { Pace, Steps } from '@corral/member';
import { errorName, formatSessionId } from '@corral/protocol';
import type { Call, Handlers } from '../context/call.ts';
import { Ranking } from '../operations/ranking.ts';
import type { Paging } from '../operations/ranking.ts';
import { PastAccess } from '../operations/past-access.ts';
import { shownPath } from '../operations/shown-paths.ts';
import { openNodes } from '../operations/tree-checks.ts';
import { watchesPage } from '../operations/watches.ts';
import { TreeReader } from '../tree/reader.ts';
import type { Callers } from '../web/callers.ts';

type Item<N extends `GET /access/${'identities' | 'rules' | 'audit' | 'logins'}`> = RouteOutput<N>['items'][number];

export const clientHandlers = (callers: Callers) =>
  ({
    'GET /watches': ({ query }, call) =>
      call.scans.run((pace) => watchesPage(call.host.engine.inspect(), new PastAccess(call), query, pace), call.signal),
    'GET /access/identities': ({ query }, call) => call.scans.run((pace) => identities(query, call, pace), call.signal),
    'GET /access/rules': ({ query }, call) => rules(query, call),
    'GET /access/open-nodes': async ({ query }, call) => ({
      ...(await call.scans.run((pace) => openNodes(new TreeReader(call), query, pace), call.signal)),
      rulesEnabled: call.facts.hasAccessRules(),
    }),
    'GET /access/audit': ({ query }, call) => call.scans.run((pace) => auditEvents(query, call, pace), call.signal),
    'GET /access/logins': ({ query }, { caller, host }) => {
      const ranking = new Ranking<Item<'GET /access/logins'>>(query);
      const { schemes } = host.engine.inspect();
      for (const [index, login] of callers.logins.alive().entries()) {
        const names = login.identities.map(({ scheme, id }) => ({
          scheme,
          id: schemes.get(scheme)?.userName(id) ?? id,
        }));
        ranking.offer(login.endsAt, String(index), {
          identities: names,
          endsAt: login.endsAt,
          isSelf: login === caller.login,
        });
      }
      return { ...ranking.page(), tokens: callers.credentials.tokenKinds };
    },
  }) satisfies Partial<Handlers>;

/** Maximum identities counted individually. Clients can invent any number, so the rest are counted together. */
const identitiesMax = 100_000;

function* identities(paging: Paging, call: Call, pace: Pace): Steps<RouteOutput<'GET /access/identities'>> {
  const ranking = new Ranking<Item<'GET /access/identities'>>(paging);
  const found = new Map<string, Item<'GET /access/identities'>>();
  const count = (scheme: string, id: string, connections: number): void => {
    const key = `${scheme}:${id}`;
    if (!found.has(key) && found.size >= identitiesMax && scheme !== '*') return count('*', 'others', connections);
    found.set(key, { scheme, id, connections: connections + (found.get(key)?.connections ?? 0) });
  };
  for (const name of call.saslUsers()) {
    count('sasl', name, 0);
    if (pace.isDue(20)) yield;
  }
  for (const connection of call.host.engine.inspect().connections.values())
    for (const identity of connection.identities) {
      const { scheme, id } = shownIdentity(identity, call.host.options.digest);
      count(scheme, shownPath(id), 1);
      if (pace.isDue(200 + identity.id.length)) yield;
    }
  for (const [key, item] of found) {
    ranking.offer(item.connections, key, item);
    if (pace.isDue(20)) yield;
  }
  return ranking.page();
}

function rules(paging: Paging, { host, caller, isMasked }: Call): RouteOutput<'GET /access/rules'> {
  const { access, state } = host.engine.inspect();
  if (!access.mayRead(caller.identities, accessPath)) throw new ProblemError('NoAuth', undefined, { path: accessPath });
  const document = state.access.rules?.document;
  if (document !== undefined && isMasked(accessPath))
    throw new ProblemError('Forbidden', `console.mask hides ${accessPath}`);
  const ranking = new Ranking<Item<'GET /access/rules'>>(paging);
  for (const [role, given] of Object.entries(document?.roles ?? {})) {
    const members = given.members.map((member) => member.replace(/^(digest:[^:]*):.*/s, '$1'));
    ranking.offer(0, role, {
      role,
      members,
      rules: Object.entries(given.rules).map(([path, perms]) => ({ path, perms })),
    });
  }
  return { ...ranking.page(), enabled: state.access.isEnabled };
}

function* auditEvents(paging: Paging, call: Call, pace: Pace): Steps<RouteOutput<'GET /access/audit'>> {
  const ranking = new Ranking<Item<'GET /access/audit'>>(paging);
  const access = new PastAccess(call);
  for (const { number, path, zxid, session, code, ...event } of [...call.recentAudit]) {
    // A refused request has no zxid, and may name a node that does not exist.
    const seen = path === undefined ? undefined : path !== null && access.seesName(path, zxid) ? path : null;
    const result = code === undefined ? 'invoked' : code === 0 ? 'success' : (errorName(code) ?? String(code));
    const id = session === undefined ? undefined : formatSessionId(session);
    ranking.offer(number, '', { ...event, session: id, path: seen, result });
    if (pace.isDue(100)) yield;
  }
  return { ...ranking.page(), enabled: call.audit !== undefined };
}
