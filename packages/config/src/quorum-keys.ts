// ZooKeeper reads keys such as groups.1 and weight.+1 as group.1 and weight.1. Earlier releases of Corral ignored them,
// so during a rolling upgrade the members can compute different quorums from the same file.

import { QuorumVerifier } from '@corral/core';
import { EnsembleConfigError, parseEnsembleConfig } from '@corral/protocol';
import { quote } from './draft.ts';
import type { Draft } from './draft.ts';
import { meaningOf } from './names.ts';
import type { RawEntry } from './raw-entry.ts';

/** Maximum voters for which every subset is tested. Larger ensembles are assumed to have disjoint quorums. */
const votersMax = 16;

export const standardKey = (key: string): string => key.replace(/^(group|weight)[^.]*\.\+?/, '$1.');

export const isNonstandard = (entry: RawEntry): boolean =>
  standardKey(entry.key) !== entry.key && meaningOf(entry).kind === 'server';

export function checkQuorumKeys({ values, problems, notices }: Draft, entries: readonly RawEntry[]): void {
  const found = entries.filter(isNonstandard);
  if (found.length === 0) return;
  const subject = `${found[0].where}: ${found.map(({ key }) => quote(key)).join(', ')}`;
  const standard = found.map(({ key }) => standardKey(key)).join(', ');
  // Older Corral releases rejected prefixes such as `groups.` in a dynamic file, so no running member ignores them.
  const wasRefused = values.dynamicConfigFile !== undefined && found.some(({ key }) => !/^(group|weight)\./.test(key));
  if (wasRefused || !maySplitQuorum(entries))
    notices.push(
      `${subject}: read as ${standard}, as in ZooKeeper but unlike in earlier Corral releases; use that spelling`,
    );
  else
    problems.push(
      `${subject}: ZooKeeper counts such keys and earlier Corral releases ignore them, which here could elect two leaders. ` +
        'If the running members logged "setting ignored" for them, remove these lines on every member; ' +
        `otherwise rename the keys to ${standard}`,
    );
}

/**
 * True if members that honor nonstandard group and weight keys (such as `groups.1`) and members that ignore those keys
 * could form disjoint quorums.
 */
export function maySplitQuorum(entries: readonly RawEntry[]): boolean {
  const lines = entries.filter((entry) => meaningOf(entry).kind === 'server');
  const counting = verifierOf(lines);
  const ignoring = verifierOf(lines.filter((entry) => !isNonstandard(entry)));
  if (counting === undefined || ignoring === undefined) return false;
  const { voters } = counting;
  if (voters.length > votersMax) return true;
  for (let subset = 0; subset < 1 << voters.length; subset++) {
    const isInside = (sid: number): boolean => (subset & (1 << voters.indexOf(sid))) !== 0;
    if (counting.isQuorum(isInside) && ignoring.isQuorum((sid) => !isInside(sid))) return true;
  }
  return false;
}

/** The quorum verifier for these server, group and weight lines; undefined if they are invalid. */
function verifierOf(lines: readonly RawEntry[]): QuorumVerifier | undefined {
  const latest = new Map(lines.map(({ key, value }) => [standardKey(key), value]));
  try {
    return new QuorumVerifier(parseEnsembleConfig([...latest].map((line) => line.join('=')).join('\n')));
  } catch (error) {
    if (error instanceof EnsembleConfigError) return undefined;
    throw error;
  }
}
