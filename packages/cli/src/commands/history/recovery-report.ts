// Tells which deletes a restore reverts and which it leaves out, with the commands that change that.

import { formatZxid } from '@corral/protocol';
import { rangeText } from '@corral/server/history';
import type { LeftOut, Recovery } from '@corral/server/history';
import type { Moment } from '@corral/server/moment';
import { counted } from '../../lib/verb.ts';
import type { RevertFlags } from './revert.ts';
import { Chroot, suggested } from './source.ts';
import type { History, Invocation } from './source.ts';
import { authorOf, authorText } from './values.ts';

export interface RestoreFlags extends RevertFlags {
  readonly since?: Moment;
  readonly deletion?: number | undefined;
  readonly include?: readonly string[];
  readonly exclude?: readonly string[];
  readonly prefer?: 'older' | 'newer';
  readonly overwrite?: boolean;
  readonly keepRecreated?: boolean;
}

const reasonTexts: Readonly<Record<LeftOut['reason'] | NonNullable<LeftOut['doubt']>, string>> = {
  consumed: 'that the application seems to have consumed',
  separate: 'of a separate delete',
  excluded: 'of an excluded delete',
  unfinished: 'of what may be another attempt',
  sameSession: 'that the same session deleted',
};

const [groupsMax, pathsMax] = [10, 3];

/** Adds the user's decisions to the options. */
export function deciding(
  flags: RestoreFlags,
  included: readonly LeftOut[],
  excluded: readonly LeftOut[] = [],
): RestoreFlags {
  const added = included.map(rangeText);
  // Unlike `include`, `deletion` also looks for other parts of the delete.
  if (
    flags.deletion === undefined &&
    !flags.include?.length &&
    included.length === 1 &&
    included[0].isOneRun &&
    included[0].reason !== 'excluded'
  )
    return { ...flags, deletion: included[0].last.zxid };
  // A cleanup job can leave more ranges in doubt than a command line holds.
  const omitted = excluded.length > groupsMax ? ['all'] : excluded.map(rangeText);
  const exclude = [...(flags.exclude ?? []), ...omitted].filter((range) => !added.includes(range));
  return { ...flags, include: [...(flags.include ?? []), ...added], exclude };
}

export function restoreCommand(invocation: Invocation<RestoreFlags>, top: string, changes: RestoreFlags = {}): string {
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

interface RecoveryReport {
  readonly title: readonly string[];
  readonly notes: readonly string[];
  readonly json: object;
}

export async function recoveryReport(
  invocation: Invocation<RestoreFlags>,
  { labels }: History,
  recovery: Recovery,
): Promise<RecoveryReport> {
  const [{ flags }, chroot] = [invocation, new Chroot(invocation.globals)];
  const shown = (paths: readonly string[]): string[] => paths.map((path) => chroot.shown(path));
  const described = async (one: Recovery['deleters'][number]) => ({
    ...(await authorOf(one.last, labels)),
    range: rangeText(one),
    nodes: one.nodes,
  });
  const deleters = await Promise.all(recovery.deleters.map(described));
  const leftOut = [];
  for (const group of recovery.leftOut) {
    const command = restoreCommand(invocation, recovery.top, deciding(flags, [group]));
    leftOut.push({
      ...(await described(group)),
      reason: group.reason,
      doubt: group.doubt,
      paths: shown(group.paths),
      command,
    });
  }
  const [kept, doubles] = [shown(recovery.kept), shown(recovery.doubles)];
  const some = <T>(items: readonly T[], most: number, linesOf: (item: T, at: number) => string | string[]): string[] =>
    flags.dryRun === true || items.length <= most
      ? items.flatMap(linesOf)
      : [...items.slice(0, most).flatMap(linesOf), `  ... ${items.length - most} more; --dry-run lists all`];
  const pathLines = (heading: string, paths: readonly string[]): string[] =>
    paths.length === 0 ? [] : [heading, ...some(paths, groupsMax, (path) => `  ${path}`)];
  const notes = [
    ...pathLines('Recreated with other data or another ACL, and left alone; --overwrite restores them:', kept),
    ...pathLines(`Deleted twice; this plan has the ${flags.prefer ?? 'older'} state:`, doubles),
    ...some(leftOut, Math.max(groupsMax, leftOut.filter(({ doubt }) => doubt).length), (group, at) => [
      `[${at + 1}] ${group.doubt ? 'In doubt' : 'Left out'}: ${counted(group.nodes, 'node')} ${reasonTexts[group.doubt ?? group.reason]}, last ${authorText(group)}`,
      ...some(group.paths, pathsMax, (path) => `  ${path}`),
      `  to include: ${group.command}`,
    ]),
  ];
  const title = [
    `Restore ${chroot.shown(recovery.top)}, deleted by`,
    ...some(
      deleters,
      groupsMax,
      (one) => `  ${authorText(one)} (${counted(one.nodes, 'node')}, zxids ${one.range.split(':')[1]})`,
    ),
  ];
  return { title, notes, json: { deleters, leftOut, kept, doubles } };
}
