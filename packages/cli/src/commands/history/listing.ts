// The output of `corral history`, oldest first.

import { changesScope, gapJson, observed, replay, zxidSince } from '@corral/history';
import type { Gap, Moment, Revision } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import { ProblemsFound, UsageError } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { colorsFor, counted, line, lines } from '../../lib/verb.ts';
import { loginReminder } from '../../connection/advice.ts';
import { Chroot, suggested, withHistory } from './source.ts';
import type { History, Invocation, SourceFlags } from './source.ts';
import { authorOf, authorText, changeJson, changeLines } from './values.ts';

export interface HistoryFlags extends SourceFlags {
  readonly recursive?: boolean;
  readonly since?: Moment;
  readonly limit?: number;
  readonly deleted?: boolean;
}

const causeNotes = { request: '', sessionEnd: '  (the session ended)', restore: '  (undo or restore)' } as const;
/** Maximum characters of output in the formats that are buffered and printed as one document, such as JSON. */
const documentMax = 128 << 20;

export const gapText = ({ after, upTo, reason }: Gap): string =>
  `the changes after ${formatZxid(after)} up to ${formatZxid(upTo)} are unknown: ${reason}`;

export function failOnGaps(gaps: readonly Gap[]): void {
  if (gaps.length === 0) return;
  const advice = `try another member or a backup, or --since ${formatZxid(gaps.at(-1)!.upTo)}`;
  throw new ProblemsFound([`the history has ${counted(gaps.length, 'gap')}:`, ...gaps.map(gapText), advice].join('\n'));
}

/** Streams text and ndjson, because a history may be long, and collects the rows for the other formats. */
class ChangePrinter {
  readonly rows: object[] = [];
  last: Revision | undefined;
  readonly #invocation: Invocation;
  readonly #history: History;
  #characters = 0;

  constructor(invocation: Invocation, history: History) {
    this.#invocation = invocation;
    this.#history = history;
  }

  async print(revisions: readonly Revision[]): Promise<void> {
    if (revisions.length === 0) return;
    const { context, globals } = this.#invocation;
    const [chroot, colors] = [new Chroot(globals), colorsFor(context.stdout, context, globals.color)];
    let text = '';
    for (const revision of revisions) {
      const { txn } = revision;
      const [author, path] = [await authorOf(txn, this.#history.labels), chroot.shown(revision.path)];
      if (globals.output === 'text') {
        if (txn !== this.last?.txn) text += line(colors.cyan(authorText(author)) + causeNotes[txn.cause]);
        text += lines(changeLines(revision, path, colors));
      } else {
        const row = { ...author, previous: formatZxid(txn.previous), cause: txn.cause, ...changeJson(revision, path) };
        if (globals.output === 'ndjson') text += line(JSON.stringify(row));
        else this.#collect(row);
      }
      this.last = revision;
    }
    this.#history.hideProgress();
    context.stdout.write(text);
    await context.written?.();
  }

  #collect(row: object): void {
    this.rows.push(row);
    this.#characters += JSON.stringify(row).length;
    if (this.#characters > documentMax)
      throw new UsageError(`the history exceeds ${documentMax >> 20} MiB as one document; use -o ndjson or --since`);
  }
}

export function listChanges(invocation: Invocation<HistoryFlags>, path: string): Promise<void> {
  const { flags, globals, context } = invocation;
  const top = new Chroot(globals).full(path);
  return withHistory(invocation, async (history) => {
    const { archive } = history;
    const printer = new ChangePrinter(invocation, history);
    const pending: Revision[] = [];
    const { limit } = flags;
    let omitted = 0;
    const dropOldest = (): void => void (omitted += pending.splice(0, pending.length - (limit ?? Infinity)).length);
    // Print between the chunks of the log, so that the replay waits for a slow reader.
    const printing = observed(archive, limit === undefined ? () => printer.print(pending.splice(0)) : dropOldest);
    const range = { after: await zxidSince(archive, flags.since), upTo: archive.lastZxid };
    const scope = changesScope(top, flags.recursive === true ? Infinity : 0);
    let oldest = archive.snapshots[0].zxid;
    const gaps = await replay(printing, scope, range, {
      beginsAfter: (zxid) => void (oldest = zxid),
      changed: (one) => void pending.push(one),
    });
    dropOldest();
    await printer.print(pending);
    history.hideProgress();
    const { rows, last } = printer;
    const [after, upTo] = [range.after ?? oldest, range.upTo].map(formatZxid);
    const value = {
      path,
      after,
      upTo,
      revisions: rows,
      ...(limit !== undefined && { omitted }),
      gaps: gaps.map(gapJson),
    };
    await report(context, globals.output, { value, rows, text: () => '' });
    if (omitted > 0) context.stderr.write(line(`--limit has left out ${counted(omitted, 'earlier change')}`));
    failOnGaps(gaps);
    if (range.after === undefined && oldest > 0) context.stderr.write(`the retained history begins at ${after}\n`);
    if (last === undefined) context.stderr.write(line(`no change of ${path} after ${after}`));
    else if (last.op === 'delete' && last.path === top && last.before?.kind !== 'ephemeral')
      context.stderr.write(
        lines([
          `${suggested(invocation, 'restore', path)} brings it back, with all that was deleted below it`,
          ...loginReminder(invocation.globals.target),
        ]),
      );
  });
}
