import { endOf, onOwnClock, sessionView, verdictOf } from '@corral/api';
import type { SessionView } from '@corral/api';
import type { Command } from 'commander';
import type { AdminResult } from '@corral/server/cluster';
import { adminServers, askAsAdmin, failureOf, allFailedError } from '../../admin-client/servers.ts';
import { parseSession } from '../../lib/values.ts';
import { timelineText } from './session-timeline.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { confirmed, counted, examples, line } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';

interface Options {
  readonly admin?: string;
}

const adminOption = ['--admin <host:port,...>', 'AdminServers to ask (default: port 8080 of every member)'] as const;

export function registerSession(program: Command, context: Context): void {
  const session = program.command('session').description('diagnose or close a session');
  session
    .command('why')
    .argument('<id>', 'the session id, as `corral sessions` and the logs show it')
    .option(...adminOption)
    .description('show the timeline of a session on all members, and why it ended')
    .action((id: string, options: Options, command: Command) =>
      why(parseSession(id), options, globalsOf(command), context),
    );
  session
    .command('end')
    .argument('<id>')
    .option(...adminOption)
    .description('end a session and delete its ephemeral nodes; needs the admin identity')
    .action((id: string, options: Options, command: Command) =>
      end(parseSession(id), options, globalsOf(command), context),
    );
  examples(
    session,
    'session why 0x100000a2b3c0001',
    'session why 0x100000a2b3c0001 --admin zk1:8080,zk2:8080,zk3:8080 -o json',
    'session end 0x100000a2b3c0001 --auth digest:super:secret -y',
  );
}

async function why(id: string, { admin }: Options, globals: GlobalOptions, context: Context): Promise<void> {
  const endpoints = await adminServers(admin, globals, 'all members');
  const byServer = new Map<string, SessionView>();
  const failed: AdminResult[] = [];
  await Promise.all(
    endpoints.map(async (endpoint) => {
      const askedAt = Date.now();
      const result = await askAsAdmin(endpoint, 'GET', `session?id=${id}`, globals);
      const { data: view } = sessionView.safeParse(result.answer?.view);
      // Deduplicate by server id and recording start, because two addresses may reach the same server.
      if (view !== undefined)
        byServer.set(`${view.server} ${view.recordingSince}`, onOwnClock(view, askedAt, Date.now()));
      else failed.push(result);
    }),
  );
  if (byServer.size === 0) throw allFailedError(failed);
  const views = [...byServer.values()].sort((a, b) => a.server - b.server);
  const unheard = failed.map((one) => ({ at: one.at, reason: failureOf(one) }));
  const autopsy = { id, verdict: verdictOf(views), end: endOf(views) ?? null, views, unheard };
  await report(context, globals.output, { value: autopsy, text: () => timelineText(autopsy) });
  if (autopsy.verdict.reason === 'forgotten') throw new CodedError('NoNode', `no server remembers the session ${id}`);
}

/** Tries the members in turn: any member in the quorum can close a global session, but only its owner a local one. */
async function end(id: string, { admin }: Options, globals: GlobalOptions, context: Context): Promise<void> {
  if (!(await confirmed(context, globals, `end the session ${id} and delete its ephemeral nodes`)))
    throw new UsageError('not confirmed, so the session was not closed');
  const failed: AdminResult[] = [];
  for (const endpoint of await adminServers(admin, globals, 'all members')) {
    const result = await askAsAdmin(endpoint, 'POST', `end_session?id=${id}`, globals);
    const ephemerals = result.answer?.ephemerals;
    if (typeof ephemerals === 'number')
      return report(context, globals.output, {
        value: { id, ephemerals },
        text: () => line(`ended ${id}, and deleted ${counted(ephemerals, 'ephemeral node')}`),
      });
    failed.push(result);
  }
  throw allFailedError(failed);
}
