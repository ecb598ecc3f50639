// Finds the live clients that a delete has affected. No restore brings back their ephemeral nodes and watches.

import { hexOf, objectsIn, textOf } from '@corral/admin-client';
import type { LostEphemerals } from '@corral/history';
import { formatSessionId, formatZxid, labelJson, withSuperuserNamed } from '@corral/protocol';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { failureLines } from '../../admin-client/failures.ts';
import type { Result } from '../../admin-client/failures.ts';
import { counted, lines } from '../../lib/verb.ts';
import { loginReminder } from '../../connection/advice.ts';
import { Chroot, suggested } from './source.ts';
import type { History, Invocation } from './source.ts';

interface AffectedClient {
  readonly session: string;
  readonly client: string | null;
  /** Its ephemeral nodes that another session deleted, and that it has not created again. */
  readonly lostEphemerals: readonly string[];
  /** True if a server recorded that a delete fired one of the client's watches. */
  readonly sawDelete: boolean;
}

export interface AffectedClients {
  readonly sessions: readonly AffectedClient[];
  /** The reasons why the list may be incomplete. */
  readonly unknown: readonly string[];
}

interface Deletes {
  /** The top of the subtree, including the chroot. */
  readonly path: string;
  /** The zxid before the first delete. */
  readonly after: number;
}

interface Watchers {
  /** Client labels by session id. */
  readonly clients: Map<string, string | null>;
  readonly unknown: string[];
}

const listedMax = 50;

export async function affectedClients(
  invocation: Invocation,
  history: History,
  deletes: Deletes,
  { owners, firstDeleteTime, isComplete }: LostEphemerals,
): Promise<AffectedClients> {
  const chroot = new Chroot(invocation.globals);
  history.hideProgress();
  const { clients, unknown } = await askWatchers(invocation, deletes, firstDeleteTime);
  if (!isComplete) unknown.push(`the history after ${formatZxid(deletes.after)} has a gap`);
  const sessions: AffectedClient[] = [];
  for (const [id, nodes] of owners) {
    const [session, [czxid]] = [formatSessionId(id), nodes.values()];
    const label = await history.labels.labelAt(id, czxid);
    const client = clients.get(session) ?? (label === undefined ? null : labelJson(label));
    const lostEphemerals = [...nodes.keys()].map((path) => chroot.shown(path));
    sessions.push({ session, client, lostEphemerals, sawDelete: clients.delete(session) });
  }
  for (const [session, client] of clients) sessions.push({ session, client, lostEphemerals: [], sawDelete: true });
  return { sessions, unknown };
}

/** Asks every member, because each knows only the watch events that it sent. */
async function askWatchers(
  { flags, globals, ports = new AdminPorts(globals) }: Invocation,
  { path, after }: Deletes,
  since: number,
): Promise<Watchers> {
  const { clients, unknown }: Watchers = { clients: new Map(), unknown: [] };
  if ((flags.dataDir ?? flags.backup) !== undefined)
    return { clients, unknown: ['data files and backups do not record watches'] };
  const endpoints = await ports.find(flags.admin, 'safe members').catch((error: unknown) => {
    unknown.push((error as Error).message);
    return ports.find(flags.admin);
  });
  const command = `delete_watchers?path=${encodeURIComponent(path)}&after=${formatZxid(after)}` as const;
  const answered = new Set<unknown>();
  const failures: Result[] = [];
  let members = 0;
  for (const result of await Promise.all(endpoints.map((one) => ports.ask(one, command)))) {
    const { at, answer } = result;
    if (!Array.isArray(answer?.sessions)) {
      failures.push(result);
      continue;
    }
    answered.add(answer.server_id);
    members = Math.max(members, Number(answer.members));
    if (Number(answer.recording_since) > since) unknown.push(`${at} has restarted since the delete`);
    for (const { id, client } of objectsIn<'id' | 'client'>(answer.sessions)) {
      const session = hexOf(id);
      if (session) clients.set(session, textOf(client) ?? null);
    }
  }
  // A member may have two addresses, so a failure matters only if a member is missing.
  if (answered.size === 0 || answered.size < members) unknown.push(...failureLines(failures));
  const advice = failures.length === 0 ? '; name all with --admin' : '';
  if (answered.size < members) unknown.push(`${answered.size} of ${members} members responded${advice}`);
  return { clients, unknown };
}

// A server does not know whether a recipe has set a watch, so such clients stay in the list.
const viewsFollow =
  'The configurations, caches, group and service views of Corral need no restart: they follow the restored nodes.';

export function affectedText(invocation: Invocation, { sessions, unknown }: AffectedClients): string {
  const doubts =
    unknown.length === 0
      ? []
      : [
          'Unlisted clients may have seen the delete, and may need a restart:',
          ...unknown.map((why) => `  ${why}`),
          'To reach them all, restart the processes of the application one at a time (docs/guide/operate/history.md).',
        ];
  if (sessions.length === 0) return lines(doubts.length === 0 ? [] : [...doubts, viewsFollow]);
  const { admin, dataDir, backup } = invocation.flags;
  const ids = sessions.map(({ session }) => session);
  const end = suggested({ ...invocation, flags: admin === undefined ? {} : { admin } }, 'session', 'end', ...ids);
  return lines([
    `${counted(sessions.length, 'live client')} may need a restart, because ephemeral nodes and watches do not come back:`,
    ...sessions.slice(0, listedMax).map(clientLine),
    ...(sessions.length > listedMax ? [`  ... ${sessions.length - listedMax} more; -o json lists all`] : []),
    viewsFollow,
    'A new session is enough for ClickHouse and Dubbo, but not for Kafka (docs/guide/operate/history.md).',
    `After the restore, this ends their sessions and so releases their locks${(dataDir ?? backup) === undefined ? '' : ' (Corral servers only)'}:`,
    `  ${end}`,
    ...loginReminder(invocation.globals.target),
    ...doubts,
  ]);
}

function clientLine({ session, client, lostEphemerals: lost, sawDelete }: AffectedClient): string {
  const more = lost.length > 1 ? ` and ${lost.length - 1} more` : '';
  const effects = [lost.length > 0 && `lost the ephemeral node ${lost[0]}${more}`, sawDelete && 'saw the delete'];
  return `  ${session}  ${client === null ? '' : `${withSuperuserNamed(client)}  `}${effects.filter(Boolean).join(', ')}`;
}
