// Tells which deletes a restore reverts, and shows the others as a timeline with the commands that choose them.

import { nodesIn, rangeText } from '@corral/history';
import type { LeftOut, Recovery } from '@corral/history';
import { labelText } from '@corral/protocol';
import { counted } from '../../../lib/verb.ts';
import { shortList } from '../plan-text.ts';
import { loginReminder } from '../../../connection/advice.ts';
import { Chroot } from '../source.ts';
import type { History } from '../source.ts';
import { authorOf } from '../values.ts';
import {
  choosing,
  choosingOnly,
  choosingWhole,
  commandLines,
  including,
  recreatedWays,
  restoreCommand,
} from './choices.ts';
import type { Restoring, Ways } from './choices.ts';

type Deletes = Recovery['deleters'][number];
type Authors = ReadonlyMap<Deletes, Awaited<ReturnType<typeof authorOf>>>;

const doubtTexts = { unfinished: ' of what may be another attempt', sameSession: ' of the same session' };
const entriesMax = { toChoose: 8, besidePlan: 4 };
const pathsMax = 3;
const hiddenMax = 20;

const mayBeAccident = ({ seemsConsumed, doubt }: LeftOut): boolean => !seemsConsumed || doubt !== undefined;

function ago({ time }: Deletes['last']): string {
  const seconds = Math.max(0, Math.floor((Date.now() - time) / 1000));
  if (seconds < 120) return `${seconds} s ago`;
  return seconds < 7200 ? `${Math.floor(seconds / 60)} min ago` : `${Math.floor(seconds / 3600)} h ago`;
}

export class RecoveryReport {
  readonly #invocation: Restoring;
  readonly #recovery: Recovery;
  readonly #authors: Authors;
  readonly #chroot: Chroot;
  readonly #listsAll: boolean;
  /** The zxid of the newest unconsumed entry of which a client has recreated a node, or 0. */
  readonly #lastRecreated: number;
  readonly #recreatedStretches: ReadonlySet<LeftOut['stretch']>;

  private constructor(invocation: Restoring, recovery: Recovery, authors: Authors) {
    this.#invocation = invocation;
    this.#recovery = recovery;
    this.#authors = authors;
    this.#chroot = new Chroot(invocation.globals);
    this.#listsAll = invocation.flags.dryRun === true;
    this.#lastRecreated = recovery.leftOut.find((one) => one.wasRecreated && !one.seemsConsumed)?.last.zxid ?? 0;
    this.#recreatedStretches = new Set(recovery.leftOut.filter((one) => one.wasRecreated).map((one) => one.stretch));
  }

  static async of(invocation: Restoring, { labels }: History, recovery: Recovery): Promise<RecoveryReport> {
    const authors = [];
    for (const one of [...recovery.deleters, ...recovery.leftOut])
      authors.push([one, await authorOf(one.last, labels)] as const);
    return new RecoveryReport(invocation, recovery, new Map(authors));
  }

  get json(): object {
    const { top, deleters, leftOut, missing, kept, doubles } = this.#recovery;
    const described = (one: Deletes) => ({ ...this.#authors.get(one), range: rangeText(one), nodes: one.nodes });
    // Without a main delete there are no doubts, and the command must not raise any.
    const adding = this.#recovery.deletion === undefined ? choosing : including;
    return {
      deleters: deleters.map(described),
      leftOut: leftOut.map((entry) => ({
        ...described(entry),
        reason: entry.reason,
        doubt: entry.doubt,
        merged: entry.merged,
        paths: this.#shown(entry.paths),
        command: restoreCommand(this.#invocation, top, adding(this.#invocation.flags, [entry])),
      })),
      missing,
      kept: this.#shown(kept),
      doubles: this.#shown(doubles),
    };
  }

  get title(): string[] {
    const { top, deleters } = this.#recovery;
    const rows = deleters
      .toSorted((a, b) => b.last.zxid - a.last.zxid)
      .map((one) => `  ${this.#client(one)} ${ago(one.last)}: ${counted(one.nodes, 'node')}, ${rangeText(one)}`);
    return [`Restore ${this.#chroot.shown(top)}, deleted by`, ...shortList(rows, this.#listsAll)];
  }

  get recreated(): string[] {
    const { kept, doubles } = this.#recovery;
    const list = (heading: string, paths: readonly string[]): string[] => {
      const rows = this.#shown(paths).map((path) => `  ${path}`);
      return rows.length === 0 ? [] : [heading, ...shortList(rows, this.#listsAll)];
    };
    return [
      ...list('Recreated with other data or another ACL, and left alone; --overwrite restores them:', kept),
      ...list(`Deleted twice; this plan has the ${this.#invocation.flags.prefer ?? 'older'} state:`, doubles),
    ];
  }

  get result(): string {
    const { top, missing, consumed } = this.#recovery;
    return (
      `${counted(missing, 'node')} ${missing === 1 ? 'is' : 'are'} still missing at or below ${this.#chroot.shown(top)}` +
      (this.#invocation.flags.since === undefined ? '' : ', of those deleted after --since') +
      (consumed === 0 ? '' : `; the application seems to have consumed ${consumed === missing ? 'all' : consumed}`)
    );
  }

  /** Before a prompt it has no commands, because an answer names entries by their numbers. */
  timeline(hasPrompt: boolean, listsAll = this.#listsAll): string[] {
    const { top, deleters, leftOut, missing } = this.#recovery;
    if (leftOut.length === 0) return [];
    const mustChoose = deleters.length === 0 || leftOut.some(({ doubt }) => doubt !== undefined);
    const room = listsAll ? Infinity : entriesMax[mustChoose ? 'toChoose' : 'besidePlan'];
    const heading = deleters.length === 0 ? `Deletes at or below ${this.#chroot.shown(top)}` : 'Not in this plan';
    const rows = [`${heading}, newest first (${counted(missing, 'missing node')}):`];
    for (const [at, entry] of leftOut.entries()) {
      if (entry.rank >= room) continue;
      rows.push(`[${at + 1}] ${this.#summary(entry)}`);
      // A worker's entry can have more paths than a call takes arguments.
      for (const row of this.#pathLines(entry)) rows.push(row);
      if (!hasPrompt) rows.push(...commandLines(this.#invocation, top, this.#waysOf(entry)));
    }
    const hidden = leftOut.filter(({ rank }) => rank >= room);
    if (hidden.length > 0) {
      const how = hasPrompt ? 'the answer "list" shows all' : '--dry-run lists all';
      rows.push(`... ${hidden.length} more, with ${counted(nodesIn(hidden), 'node')}; ${how}`);
      if (mustChoose) rows.push(...this.#hiddenLines(hidden));
    }
    if (hasPrompt) return rows;
    // A worker's items are merged, but a loop has a session for each.
    const singles = leftOut.filter(({ seemsConsumed, merged }) => seemsConsumed && !merged);
    if (mustChoose && new Set(singles.map(({ last }) => last.session)).size > 1)
      rows.push(
        'After a shell loop over queue items, --include all --since 10m brings them back, and finished ones too.',
      );
    return [...rows, ...loginReminder(this.#invocation.globals.target)];
  }

  /** "all" and "since" also select entries that have no room. The oldest are the likeliest to be deliberate. */
  #hiddenLines(hidden: readonly LeftOut[]): string[] {
    const selectable = hidden.filter((entry) => mayBeAccident(entry) && entry.tops.length > 0);
    const named = selectable
      .toSorted((a, b) => Number(a.doubt !== undefined) - Number(b.doubt !== undefined))
      .slice(-hiddenMax)
      .map((entry) => {
        const top = this.#chroot.shown(entry.tops[0]);
        const more = entry.tops.length > 1 ? ` and ${entry.tops.length - 1} more` : '';
        return `${top}${more} (${ago(entry.last)}${entry.doubt ? ', in doubt' : ''})`;
      });
    return named.length === 0 ? [] : [`  among them ${named.join(', ')}`];
  }

  #summary(entry: LeftOut): string {
    const { doubt, whole } = entry;
    const state = doubt ? 'In doubt: ' : this.#recovery.deleters.length > 0 ? 'Left out: ' : '';
    const consumed = entry.nodes === 1 ? ' that seems consumed' : ' that seem consumed';
    const kind = doubt ? doubtTexts[doubt] : entry.seemsConsumed ? consumed : '';
    return (
      `${ago(entry.last)}  ${state}${counted(entry.nodes, 'node')}${kind}, by ${this.#client(entry)}` +
      (entry.merged ? `; several deletes merged, the first ${ago(entry.first)}` : '') +
      (whole ? `; maybe one piece of ${whole.nodes} nodes` : '')
    );
  }

  #pathLines({ paths, tops }: LeftOut): string[] {
    if (this.#listsAll || tops.length === 0) return this.#shown(paths).map((path) => `  ${path}`);
    const more = tops.length > pathsMax ? ` and ${tops.length - pathsMax} more` : '';
    return [`  ${this.#shown(tops.slice(0, pathsMax)).join(', ')}${more}`];
  }

  #waysOf(entry: LeftOut): Ways {
    const { flags } = this.#invocation;
    const { deletion = Infinity, reachedTop } = this.#recovery;
    const ways: Ways = {};
    if (entry.whole) ways['to include all its pieces'] = choosingWhole(flags, entry);
    if (entry.whole && this.#recreatedStretches.has(entry.stretch))
      Object.assign(ways, recreatedWays('all its pieces', choosingWhole(flags, entry)));
    if (!reachedTop && entry.last.zxid > deletion && flags.exclude === undefined)
      ways['to revert only this'] = choosingOnly(flags, [entry]);
    ways[entry.whole ? 'to include only this piece' : 'to include'] = choosing(flags, [entry]);
    let wasRecreated = entry.wasRecreated && !entry.whole && (mayBeAccident(entry) || entry.nodes > entry.tops.length);
    if (mayBeAccident(entry) && entry.onward) {
      ways['to include everything since'] = choosing(flags, [entry], entry.onward);
      wasRecreated ||= entry.wasRecreated || this.#lastRecreated > entry.last.zxid;
    }
    return wasRecreated ? { ...ways, ...recreatedWays('the same', Object.values(ways).at(-1)!) } : ways;
  }

  #client(deletes: Deletes): string {
    const { session, client } = this.#authors.get(deletes)!;
    return session === '0x0' ? 'the server' : client === null ? `session ${session}` : labelText(client);
  }

  #shown(paths: readonly string[]): string[] {
    return paths.map((path) => this.#chroot.shown(path));
  }
}
