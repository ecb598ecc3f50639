// Turns a choice of deletes into the options of `corral restore`, and those into a command.

import { rangeText } from '@corral/history';
import type { LeftOut, Moment } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import { UsageError } from '../../../lib/exit-codes.ts';
import type { RevertFlags } from '../revert.ts';
import { Chroot, suggested } from '../source.ts';
import type { Invocation } from '../source.ts';

export interface RestoreFlags extends RevertFlags {
  readonly since?: Moment;
  readonly deletion?: number | undefined;
  readonly include?: readonly string[];
  readonly exclude?: readonly string[];
  readonly prefer?: 'older' | 'newer';
  readonly overwrite?: boolean;
  readonly keepRecreated?: boolean;
}

export type Restoring = Invocation<RestoreFlags>;
/** The ways to go on, by their labels. */
export type Ways = Record<string, RestoreFlags>;

/** Adds entries to the plan, and with them a `wider` range. */
export function including(flags: RestoreFlags, entries: readonly LeftOut[], wider?: string): RestoreFlags {
  const ranges = entries.map(rangeText);
  const exclude = flags.exclude?.filter((range) => !ranges.includes(range)) ?? [];
  // Without `deletion`, the default would be reverted too.
  const main = flags.deletion === undefined ? (entries.find((one) => !one.seemsConsumed) ?? entries[0]) : undefined;
  const added = entries.filter((entry) => entry !== main || entry.merged).map(rangeText);
  const include = [...(flags.include ?? []), ...added, ...(wider === undefined ? [] : [wider])];
  return { ...flags, deletion: flags.deletion ?? main?.last.zxid, include, exclude };
}

/** Names no ranges, because those would override a wider choice that the user makes later. */
export function excludingRest(flags: RestoreFlags): RestoreFlags {
  return { ...flags, exclude: [...new Set(flags.exclude).add('all')] };
}

/** A choice from the timeline. The user has seen the other entries, so they raise no further doubt. */
export function choosing(flags: RestoreFlags, entries: readonly LeftOut[], wider?: string): RestoreFlags {
  return including(excludingRest(flags), entries, wider);
}

/** Not the entry's own range: if it is merged, that begins before the slow delete. */
export const choosingWhole = (flags: RestoreFlags, entry: LeftOut): RestoreFlags =>
  choosing({ ...flags, deletion: flags.deletion ?? entry.last.zxid }, [], entry.whole?.range ?? rangeText(entry));

export const choosingOnly = (flags: RestoreFlags, entries: readonly LeftOut[]): RestoreFlags =>
  choosing({ ...flags, deletion: undefined, include: [] }, entries);

/** Variants of a way that also answer the questions about recreated nodes, which would each take another command. */
export function recreatedWays(label: string, flags: RestoreFlags): Ways {
  if (flags.overwrite === true || flags.keepRecreated === true) return {};
  const { prefer = 'older' } = flags;
  return {
    [`${label}, keeping recreated nodes`]: { ...flags, prefer, keepRecreated: true },
    [`${label}, overwriting recreated nodes`]: { ...flags, prefer, overwrite: true },
  };
}

/** Reads `2 4-6`, `only 2`, `since 2` or `whole 2`. Undefined for any other answer. */
export function answered(flags: RestoreFlags, answer: string, timeline: readonly LeftOut[]): RestoreFlags | undefined {
  const indexOf = (number: string): number => {
    if (Number(number) >= 1 && Number(number) <= timeline.length) return Number(number) - 1;
    throw new UsageError(`the list has no entry ${number}, only 1 to ${timeline.length}; nothing was changed`);
  };
  const widened = /^(since|whole)\s*(\d+)$/.exec(answer);
  if (widened !== null) {
    const entry = timeline[indexOf(widened[2])];
    return widened[1] === 'since' ? choosing(flags, [entry], entry.onward) : choosingWhole(flags, entry);
  }
  const spans = answer.replace(/^only\s*/, '').split(/[\s,]+/);
  if (!spans.every((span) => /^\d+(-\d+)?$/.test(span))) return undefined;
  const entries = spans.flatMap((span) => {
    const ends = span.split('-').map(indexOf);
    return timeline.slice(Math.min(...ends), Math.max(...ends) + 1);
  });
  return (answer.startsWith('only') ? choosingOnly : choosing)(flags, entries);
}

export function restoreCommand(invocation: Restoring, top: string, changes: RestoreFlags = {}): string {
  const flags = { ...invocation.flags, ...changes };
  const { deletion, since, unchangedSince } = flags;
  const options = Object.entries({
    '--deletion': deletion !== undefined && formatZxid(deletion),
    '--since': since && ('zxid' in since ? formatZxid(since.zxid) : new Date(since.time).toISOString()),
    '--include': flags.include?.join(),
    '--exclude': flags.exclude?.join(),
    '--prefer': flags.prefer,
    '--overwrite': flags.overwrite,
    '--keep-recreated': flags.keepRecreated,
    '--allow-gaps': flags.allowGaps,
    '--no-counters': flags.counters === false,
    '--large-counters': flags.largeCounters,
    '--unchanged-since': unchangedSince !== undefined && formatZxid(unchangedSince),
  }).flatMap(([flag, value]) => (value === true ? [flag] : value ? [flag, value] : []));
  return suggested(invocation, 'restore', new Chroot(invocation.globals).shown(top), ...options);
}

export const commandLines = (invocation: Restoring, top: string, ways: Ways): string[] =>
  Object.entries(ways).map(([way, flags]) => `  ${way}: ${restoreCommand(invocation, top, flags)}`);
