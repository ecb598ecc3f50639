import { refusalIn } from '@corral/admin-client';
import type { AdminResult } from '@corral/admin-client';
import { endOf, onOwnClock, sessionView, verdictOf } from '@corral/api';
import type { SessionView } from '@corral/api';
import type { Command } from 'commander';
import { formatHostPort } from '@corral/protocol';
import { answeringFirst } from '../../admin-client/any-port.ts';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import type { Admin } from '../../admin-client/admin-ports.ts';
import { allFailedError, failureOf } from '../../admin-client/failures.ts';
import { parseSession } from '../../lib/values.ts';
import { timelineText } from './session-timeline.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { confirmed, counted, examples, lines } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { warn } from '../../lib/user-input.ts';

interface Options {
  readonly admin?: string;
}

const adminOption = ['--admin <host:port,...>', 'AdminServers to ask (default: that of every member)'] as const;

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
    .argument('[more...]', 'further sessions; of several, those that have already ended are skipped')
    .option(...adminOption)
    .description('end a session and delete its ephemeral nodes; needs the admin identity')
    .action((id: string, more: string[], options: Options, command: Command) =>
      end([id, ...more].map(parseSession), options, globalsOf(command), context),
    );
  examples(
    session,
    'session why 0x100000a2b3c0001',
    'session why 0x100000a2b3c0001 --admin zk1:8080,zk2:8080,zk3:8080 -o json',
    'session end 0x100000a2b3c0001 --auth digest:super:secret -y',
  );
}

async function why(id: string, { admin }: Options, globals: GlobalOptions, context: Context): Promise<void> {
  const ports = new AdminPorts(globals);
  const endpoints = await ports.find(admin, 'all members');
  const byServer = new Map<string, SessionView>();
  const failed: AdminResult[] = [];
  await Promise.all(
    endpoints.map(async (endpoint) => {
      const askedAt = Date.now();
      const result = await ports.ask(endpoint, `session?id=${id}`);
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

async function end(
  ids: readonly string[],
  { admin }: Options,
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  const isSingle = ids.length === 1;
  const what = isSingle ? `the session ${ids[0]} and delete its` : `${ids.length} sessions and delete their`;
  const ports = new AdminPorts(globals);
  const endpoints = await ports.find(admin, 'all members');
  const target = admin === undefined ? globals.target : { server: endpoints.map(formatHostPort).join() };
  if (!(await confirmed(context, { yes: globals.yes, target }, `end ${what} ephemeral nodes`)))
    throw new UsageError('not confirmed, so the session was not closed');
  const rows: { id: string; ephemerals: number }[] = [];
  try {
    for (const id of ids) {
      const outcome = await endOn(ports, endpoints, id);
      if (typeof outcome === 'number') rows.push({ id, ephemerals: outcome });
      else if (!isSingle && isUnknownSession(outcome)) warn(context, `${id} is not a live session`);
      else throw allFailedError(outcome);
    }
  } finally {
    const text = (): string =>
      lines(rows.map(({ id, ephemerals }) => `ended ${id}, and deleted ${counted(ephemerals, 'ephemeral node')}`));
    if (!isSingle) await report(context, globals.output, { value: rows, rows, text });
    else if (rows.length > 0) await report(context, globals.output, { value: rows[0], text });
  }
}

function isUnknownSession(failed: readonly AdminResult[]): boolean {
  const answers = failed.filter(({ answer }) => answer !== null);
  return answers.length > 0 && answers.every(({ answer }) => refusalIn(answer?.error) === 'no session');
}

/**
 * Returns the number of deleted ephemeral nodes, or the failures. Tries the members in turn: any member in the quorum
 * can close a global session, but only its owner a local one.
 */
async function endOn(ports: AdminPorts, endpoints: readonly Admin[], id: string): Promise<number | AdminResult[]> {
  const failed: AdminResult[] = [];
  for await (const endpoint of answeringFirst(ports, endpoints)) {
    const result = await ports.ask(endpoint, `end_session?id=${id}`, { method: 'POST' });
    if (typeof result.answer?.ephemerals === 'number') return result.answer.ephemerals;
    failed.push(result);
  }
  return failed;
}
