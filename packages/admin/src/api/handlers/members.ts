// The routes about load and sessions in `corral console`, which is no member, and so asks them all. The members answer
// with full paths; only those within the chroot are passed on.

import { ProblemError, mergeLoad } from '@corral/api';
import type { LoadView, RouteRequest, SessionSummary, SessionView } from '@corral/api';
import { fullPath, relativePath } from '../common/chroot.ts';
import type { Handlers, TreeCall } from '../context/call.ts';
import { autopsyOf, withOtherMembers } from '../operations/autopsy.ts';
import { listQuestion, loadQuestion, sessionQuestion } from '../operations/questions.ts';
import type { AskMembers, SessionPage, Unheard } from '../operations/questions.ts';
import { isWithin } from '../operations/shown-paths.ts';

export interface MembersCall extends TreeCall {
  /** Throws ProblemError if no member answers. */
  readonly askMembers: AskMembers;
}

/** Each member numbers its sessions in its own way, so a cursor ends with three digits of the member's id. */
const cursorBase = 1000;

export const memberHandlers = {
  async 'GET /load'({ query }, { askMembers, tree }) {
    const { answers, unheard } = await askMembers(loadQuestion(query));
    const views = answers.map((view) => loadWithin(tree.chroot, view));
    // The member that has run longest knows the most growth.
    views.sort((a, b) => b.growth.windowMs - a.growth.windowMs);
    return { ...mergeLoad(views, query), unheard };
  },

  'GET /sessions': ({ query }, call) => sessionList(query, call),

  async 'GET /sessions/{id}'({ params }, call) {
    const autopsy = autopsyOf(await call.askMembers(sessionQuestion(params.id)));
    if (autopsy.end === null) return autopsy;
    // A member's view leaves out the lost nodes, but its list has them.
    const { answers, unheard } = await call.askMembers(listQuestion({ state: 'ended', limit: 1, ids: params.id }));
    const withLost = (view: SessionView): SessionView => {
      const lost = answers.find(({ server }) => server === view.server)?.sessions.at(0)?.lost;
      return { ...view, session: view.session && sessionWithin(call.tree.chroot, { ...view.session, lost }) };
    };
    return { ...autopsy, views: autopsy.views.map(withLost), unheard: joined(autopsy.unheard, unheard) };
  },
} satisfies Partial<Handlers<MembersCall>>;

/** Every member knows all global sessions, so one gives the list, and the others add their connections. */
async function sessionList(query: RouteRequest<'GET /sessions'>['query'], call: MembersCall): Promise<SessionPage> {
  if (query.state === 'connected')
    throw new ProblemError('Unimplemented', 'query.state: no client is connected to corral console; use live');
  const { chroot } = call.tree;
  const filter = query.filter?.startsWith('/') ? fullPath(chroot, query.filter) : query.filter;
  const cursor = query.cursor && String(Math.floor(Number(query.cursor) / cursorBase));
  const { answers, unheard } = await call.askMembers(listQuestion({ ...query, filter, cursor }));
  const chosen =
    query.cursor === undefined
      ? bestInformed(answers)
      : answers.find(({ server }) => server % cursorBase === Number(query.cursor) % cursorBase);
  if (chosen === undefined)
    throw new ProblemError(
      'Unavailable',
      'the member that gave the previous page does not answer; load the list again',
    );
  const page = await withOtherMembers(chosen, query.state === 'ended', call.askMembers);
  return {
    ...page,
    ...(answers.some((one) => one.localSessionsEnabled) && { localSessionsEnabled: true }),
    sessions: page.sessions.map((session) => sessionWithin(chroot, session)),
    next: page.next && String(Number(page.next) * cursorBase + (page.server % cursorBase)),
    unheard: joined(unheard, page.unheard ?? []),
  };
}

/** A member outside the quorum has an old list, and one that has restarted has forgotten the ended sessions. */
function bestInformed(pages: readonly SessionPage[]): SessionPage {
  const isCutOff = ({ role }: SessionPage): number => Number(role === 'looking' || role === 'read-only');
  return pages.toSorted((a, b) => isCutOff(a) - isCutOff(b) || a.recordingSince - b.recordingSince)[0];
}

const joined = (first: readonly Unheard[], second: readonly Unheard[]): Unheard[] => [
  ...first,
  ...second.filter(({ server }) => first.every((one) => one.server !== server)),
];

function nodesWithin<Row extends { readonly path: string | null }>(chroot: string, rows: readonly Row[]): Row[] {
  return rows.flatMap((row) => {
    if (row.path === null) return [row];
    return isWithin(row.path, { path: chroot || '/' }) ? [{ ...row, path: relativePath(chroot, row.path) }] : [];
  });
}

const sessionWithin = (chroot: string, session: SessionSummary): SessionSummary =>
  session.lost === undefined ? session : { ...session, lost: nodesWithin(chroot, session.lost) };

/** A client that is busy elsewhere stays listed, as it loads the same servers. Only its path is left out. */
const loadWithin = (chroot: string, view: LoadView): LoadView => ({
  ...view,
  clients: view.clients.map((client) => ({
    ...client,
    top: nodesWithin(chroot, [client.top]).at(0) ?? { ...client.top, path: null, below: false },
  })),
  paths: nodesWithin(chroot, view.paths),
  growth: { ...view.growth, subtrees: nodesWithin(chroot, view.growth.subtrees) },
});
