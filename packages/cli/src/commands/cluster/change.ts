// Parses and prints a membership change. The server package computes its effect on the quorum.

import { count, listed, observersOf, quorumFacts, survivesWords } from '@corral/doctor';
import type { ClusterStatus, Preview } from '@corral/doctor';
import { EnsembleConfigError, parseEnsembleConfig } from '@corral/protocol';
import { tableText } from '../../lib/text-table.ts';
import { entriesOfMembersFile } from '../../ensemble/members-file.ts';

/** Parses the ids of the servers to remove. Accepts `2`, `2,3` and `server.2`. */
export function parseLeaving(texts: readonly string[]): number[] {
  const pieces = texts.flatMap((text) => text.split(',')).filter((text) => text.trim() !== '');
  return pieces.map((piece) => {
    const match = /^(?:server\.)?(\d{1,3})$/.exec(piece.trim());
    if (match === null) throw new EnsembleConfigError(`"${piece}" is not the id of a server: give its number`);
    return Number(match[1]);
  });
}

/** Reads the lines of a dynamic configuration file, dropping comments and the `version` line. */
export function parseMembersFile(name: string, bytes: Uint8Array): string[] {
  const kept = entriesOfMembersFile(name, bytes);
  parseEnsembleConfig(kept.join('\n'));
  return kept;
}

/** Warns of remaining voters that are down. It decides nothing, because only this machine may be unable to reach them. */
export function withAbsentVoters(planned: Preview, members: ClusterStatus['members']): Preview {
  const { voters } = quorumFacts(planned.after);
  const absent = members.filter(
    ({ id, state }) => id !== null && voters.includes(id) && (state === 'unreachable' || state === 'not serving'),
  );
  const warnings = absent.map(({ id, address, state, reason }) => `server ${id} (${address}) is ${state}: ${reason}`);
  const down = voters.filter((sid) => absent.some(({ id }) => id === sid));
  const up = voters.filter((sid) => !down.includes(sid));
  if (down.length > 0 && quorumFacts(planned.after, up).survives < 0)
    warnings.push(`without ${down.length === 1 ? 'server' : 'servers'} ${listed(down)}, the new voters form no quorum`);
  return { ...planned, warnings: [...planned.warnings, ...warnings] };
}

export function previewText({ before, after, steps, warnings }: Preview): string {
  const [now, then] = [quorumFacts(before), quorumFacts(after)];
  const table = tableText([
    ['', 'NOW', 'AFTERWARDS'],
    ['voters', listed(now.voters), listed(then.voters)],
    ['observers', listed(observersOf(before)), listed(observersOf(after))],
    [
      'quorum',
      `${now.size} of ${count(now.voters.length, 'voter')}`,
      `${then.size} of ${count(then.voters.length, 'voter')}`,
    ],
    ['', survivesWords(now.survives), survivesWords(then.survives)],
  ]);
  const shownSteps = steps.length === 0 ? ['nothing changes'] : steps;
  return [table.trimEnd(), '', ...shownSteps, ...warnings.map((warning) => `! ${warning}`), ''].join('\n');
}
