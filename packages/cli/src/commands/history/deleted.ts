// The output of `corral history --deleted`.

import { DeleteLog, deletionsIn, gapJson, zxidAt, zxidSince } from '@corral/history';
import type { Deletion, DeletionFilter, Moment } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import { ProblemsFound } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { counted, line, lines } from '../../lib/verb.ts';
import { failOnGaps } from './listing.ts';
import { loginReminder } from '../../connection/advice.ts';
import { Chroot, suggested, withHistory } from './source.ts';
import type { Invocation, SourceFlags } from './source.ts';
import { authorOf, authorText } from './values.ts';

export interface DeletedFlags extends SourceFlags, Partial<Omit<DeletionFilter, 'until'>> {
  readonly since?: Moment;
  readonly until?: Moment;
  readonly limit?: number;
  readonly page?: number;
}

const verbs: Readonly<Record<Deletion['kind'], string>> = {
  subtree: 'delete',
  partial: 'delete below',
  consumed: 'consumed from',
};

export function listDeletions(invocation: Invocation<DeletedFlags>, path: string): Promise<void> {
  const { flags, globals, context } = invocation;
  const { order = globals.output === 'text' ? 'size' : 'newest', limit = 1000, page = 1 } = flags;
  const chroot = new Chroot(globals);
  const log = new DeleteLog(chroot.full(path));
  return withHistory(invocation, async ({ archive, labels, hideProgress }) => {
    const until = flags.until && (await zxidAt(archive, flags.until));
    const gaps = await log.read(archive, await zxidSince(archive, flags.since));
    const filter = { grouped: globals.output === 'text', ...flags, order, until };
    const { found, unattributed } = await deletionsIn(log, filter, labels);
    const listed = found.slice((page - 1) * limit, page * limit);
    // Scripts get the newest entry last, as in the list of changes.
    if (flags.order === undefined && order === 'newest') listed.reverse();
    const rows = await Promise.all(
      listed.map(async ({ txn, previous, path: top, nodes, kind, deleters }) => ({
        ...(await authorOf(txn, labels)),
        previous: formatZxid(previous),
        path: chroot.shown(top),
        nodes,
        kind,
        sessions: deleters.length,
      })),
    );
    const linesOf = (row: (typeof rows)[number]): string[] => [
      authorText(row) + (row.sessions > 1 ? `, and ${counted(row.sessions - 1, 'other session')}` : ''),
      `  ${verbs[row.kind]} ${row.path} (${counted(row.nodes, 'node')})`,
    ];
    hideProgress();
    const more = found.length - page * limit;
    await report(context, globals.output, {
      value: {
        path,
        deletions: rows,
        total: found.length,
        truncated: more > 0 || log.hasDropped,
        unattributed,
        gaps: gaps.map(gapJson),
      },
      rows,
      text: () => lines(rows.flatMap(linesOf)),
    });
    failOnGaps(gaps);
    const say = (text: string): void => void context.stderr.write(line(text));
    const first = rows.at(0);
    if (more > 0) say(`${more} more; --page ${page + 1} continues`);
    if (log.hasDropped) say('there are too many deletes to list the older ones; use a longer path or --since');
    if (unattributed > 0)
      throw new ProblemsFound(
        `--client cannot judge ${counted(unattributed, 'deletion')} whose client was not recorded; ` +
          'leave it out to see all, or pass a session id',
      );
    if (first === undefined)
      say(log.missing.length > 0 ? 'no deletion matches these options' : `no deleted node at or below ${path}`);
    else if (globals.output === 'text' && first.kind !== 'consumed') {
      say(`to bring back the first: ${suggested(invocation, 'restore', first.path, '--deletion', first.zxid)}`);
      loginReminder(invocation.globals.target).forEach(say);
    }
  });
}
