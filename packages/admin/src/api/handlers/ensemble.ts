// Handlers for ensemble health and reconfiguration. They share the logic in cluster/ with the CLI.

import { askServer } from '@corral/admin-client';
import { ProblemError } from '@corral/api';
import type { RouteOutput, RouteRequest } from '@corral/api';
import { preview, previewJson, reconfigAdvice, verdictOf, withSilentJoiners } from '@corral/doctor';
import type { LiveFacts, Preview } from '@corral/doctor';
import { EnsembleConfigError, decodeText, formatZxid, parseEnsembleConfig } from '@corral/protocol';
import type { Call, Handlers } from '../context/call.ts';
import { PastAccess } from '../operations/past-access.ts';
import { Survey, askMsMax, ensembleJson } from '../operations/survey.ts';
import { isRootOpen, treeFacts } from '../operations/tree-checks.ts';
import { diagnosisJson } from '../operations/unchecked.ts';
import { LocalConnection } from '../session/local-connection.ts';
import { TreeReader } from '../tree/reader.ts';

export function ensembleHandlers() {
  const survey = new Survey();
  return {
    'GET /overview': async (_, call) => overview(await survey.facts(call), call),
    'GET /servers': async (_, call) => ensembleJson(await survey.status(call), call),
    'GET /health': async (_, call) => {
      const { timeline, facts } = call;
      const status = await survey.status(call);
      timeline.sample(facts.ensemble(), Date.now());
      timeline.surveyed(status.members, Date.now());
      const { state } = verdictOf(status, facts.ensemble()?.config);
      return { state, ensemble: ensembleJson(status, call), events: [...timeline.events] };
    },
    'GET /metrics': ({ query }, { history }) => history.samples(query.range),
    'POST /reconfig/preview': async ({ body }, call) => {
      let planned = plan(body, call);
      // Contact joining servers only for an administrator. Other callers could abuse this to scan the network.
      if (call.caller.can().administer) planned = await withSilentJoiners(planned, (at) => askServer(at, askMsMax));
      return { version: formatZxid(planned.before.version), ...previewJson(planned) };
    },
    'POST /reconfig': ({ body }, call) => reconfigure(body, call),
  } satisfies Partial<Handlers>;
}

async function overview(members: LiveFacts, call: Call): Promise<RouteOutput<'GET /overview'>> {
  const { facts, host, scans, signal, history } = call;
  const ensemble = ensembleJson(members.status, call);
  const grown = facts.treeWarning?.grown();
  const diagnosis = diagnosisJson({
    ...members,
    tree: await scans.run((pace) => treeFacts(new TreeReader(call), pace), signal),
    isRootOpen: isRootOpen(new TreeReader(call)),
    grownSubtree: grown && new PastAccess(call).seesName(grown.path, grown.zxid) ? grown.path : undefined,
  });
  const { tree, sessions, locals, watches, connections } = host.engine.inspect();
  let apiWatches = 0;
  for (const { id, link } of connections.values())
    if (link instanceof LocalConnection) apiWatches += watches.countOf(id);
  return {
    ensemble,
    ...diagnosis,
    zxid: formatZxid(facts.lastZxid()),
    uptimeMs: history.uptimeMs,
    nodes: tree.count,
    dataBytes: tree.dataBytes,
    sessions: sessions.size + locals.size,
    watches: watches.count,
    apiWatches,
  };
}

function plan({ joining, leaving }: RouteRequest<'POST /reconfig/preview'>['body'], { facts }: Call): Preview {
  const ensemble = facts.ensemble();
  if (ensemble === undefined)
    throw new ProblemError('Conflict', 'this server is standalone: it has no members to change');
  try {
    return preview(ensemble.config, { kind: 'incremental', joining, leaving });
  } catch (error) {
    throw error instanceof EnsembleConfigError ? new ProblemError('BadArguments', error.message) : error;
  }
}

async function reconfigure(change: RouteRequest<'POST /reconfig'>['body'], call: Call): Promise<{ version: string }> {
  const planned = plan(change, call);
  try {
    // The version check also rejects 0xffffffffffffffff, which the leader would treat as "any version".
    if (Number(change.version) !== planned.before.version) throw new ProblemError('BadVersion');
    if (planned.changesNothing) return { version: formatZxid(planned.before.version) };
    const { response } = await call.session.call('reconfig', {
      joiningServers: change.joining.map((line) => line.trim()).join() || null,
      leavingServers: change.leaving.join() || null,
      newMembers: null,
      curConfigId: BigInt(change.version),
    });
    return { version: formatZxid(parseEnsembleConfig(decodeText(response.data!, 0, response.data!.length)).version) };
  } catch (error) {
    if (!(error instanceof ProblemError)) throw error;
    const { code } = error.problem;
    const advice = code === 'ConnectionLoss' ? unknownOutcome : reconfigAdvice[code]?.replace(`${code}: `, '');
    throw advice === undefined ? error : new ProblemError(code, advice);
  }
}

const unknownOutcome = 'the leader changed, so the reconfiguration may or may not be committed; check GET /servers';
