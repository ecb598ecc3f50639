// The routes about load. Each member knows only the requests of its own clients.

import { loadRowsMax, mergeLoad } from '@corral/api';
import type { LoadPlace, LoadView, RouteRequest } from '@corral/api';
import { growthOf, loadWindowMs, sessionIdOf, trafficOf } from '@corral/member';
import type { Pace, ReportParts, Steps } from '@corral/member';
import { formatZxid } from '@corral/protocol';
import type { Call, Handlers } from '../context/call.ts';
import { askOthers } from '../operations/other-members.ts';
import { PastAccess } from '../operations/past-access.ts';
import { loadQuestion } from '../operations/questions.ts';

type Query = RouteRequest<'GET /load'>['query'];

export const loadHandlers = {
  'GET /load/view': ({ query }, call) => call.scans.run((pace) => viewOf(query, call, pace), call.signal),

  async 'GET /load'({ query }, call) {
    const [own, { answers, unheard }] = await Promise.all([
      call.scans.run((pace) => viewOf({ ...query, limit: loadRowsMax }, call, pace), call.signal),
      askOthers(loadQuestion(query), call),
    ]);
    await call.scans.run((pace) => hideForbidden(answers, new PastAccess(call), pace), call.signal);
    return { ...mergeLoad([own, ...answers], query), unheard };
  },
} satisfies Partial<Handlers>;

function* viewOf({ by, limit, session }: Query, call: Call, pace: Pace): Steps<LoadView> {
  const { load, labels } = call.facts;
  const ensemble = call.facts.ensemble();
  const server = ensemble?.sid ?? 0;
  const parts = (): ReportParts => {
    // An access policy is valid only for the changes that precede it.
    const { seesName } = new PastAccess(call);
    return { by, limit, server, pace, seesName, labelOf: (id) => labels.labelOf(id) };
  };
  const wanted = session === undefined ? undefined : sessionIdOf(session);
  const samples = load.recent().filter((sample) => wanted === undefined || sample.session === wanted);
  const { lastZxid } = call.host.engine.inspect().tree;
  return {
    server,
    members: ensemble?.config.members.size ?? 1,
    windowMs: loadWindowMs,
    zxid: formatZxid(samples.reduce<number>((oldest, { zxid }) => Math.min(oldest, zxid), lastZxid)),
    ...(yield* trafficOf(samples, parts())),
    growth: yield* growthOf(load.growth, parts()),
  };
}

/** The other members have applied the permissions of this server's address and token. The caller may have fewer. */
function* hideForbidden(views: readonly LoadView[], access: PastAccess, pace: Pace): Steps<void> {
  for (const { zxid, clients, paths } of views)
    for (const place of [...paths, ...clients.map(({ top }) => top)] satisfies LoadPlace[])
      while (place.path !== null && place.path !== '/') {
        if (pace.isDue(500)) yield;
        if (access.seesName(place.path, Number(zxid))) break;
        place.path = place.path.slice(0, place.path.lastIndexOf('/')) || '/';
        place.below = true;
      }
}
