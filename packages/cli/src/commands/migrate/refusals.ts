// Writes and clients that Corral would refuse after the next step, judged by what the members report.

import { nodeBytes } from '@corral/core';
import { reviewTreeSize } from '@corral/doctor';
import { byteText } from '@corral/protocol';
import type { Findings } from '../../installation/review.ts';
import { addedLogins } from '../doctor/switch.ts';
import type { Member } from './ensemble-status.ts';
import { nameOf } from './findings.ts';

const metricOf = ({ metrics }: Member, name: string): number => Number(metrics?.[name] ?? NaN);

/** ZooKeeper's figures leave out the ACLs. */
function treeBytesOf(members: readonly Member[]): number | undefined {
  const exact = members.map((one) => metricOf(one, 'tree_size_bytes'));
  const estimates = members.map(
    (one) => nodeBytes * metricOf(one, 'znode_count') + metricOf(one, 'approximate_data_size'),
  );
  return [...exact, ...estimates].find((bytes) => Number.isSafeInteger(bytes));
}

/** Only the leader's limit applies, so that of a migrated follower shows no effect until it leads. */
export const exceededLimits = (members: readonly Member[]): Findings =>
  members.flatMap((member) => {
    const bytes = metricOf(member, 'tree_size_bytes');
    const limit = metricOf(member, 'tree_limit_bytes');
    if (!(limit > 0 && bytes > limit)) return [];
    const text =
      `the tree takes ${byteText(bytes)}, but by its own memory or setting, ${nameOf(member)} limits it to ${byteText(limit)}: ` +
      'give it more memory if treeBytesMax is not set, or set a higher treeBytesMax (0 means no limit)';
    return { level: 'problem', text };
  });

/** Stands in for the check of the next member's files. */
export function reportedRefusals(next: Member, members: readonly Member[]): Findings {
  const valueOf = (wanted: string): string | undefined =>
    next.settings.find(({ key, level }) => key === wanted && level === 'ok')?.value;
  const found: Findings = addedLogins({
    requiredScheme: valueOf('requireClientAuthScheme') === 'sasl' ? 'sasl' : 'none',
    requiresSasl: valueOf('sessionRequireClientSASLAuth') === 'true',
    enforceAuthEnabled: valueOf('enforce.auth.enabled') === 'true',
    enforceAuthSchemes: valueOf('enforce.auth.schemes')?.split(',') ?? [],
  }).map(({ text }) => ({ level: 'problem', text }));
  if (!next.hasProperties)
    found.push({ level: 'note', text: 'its logins were not checked: run this on its machine with --config' });
  const bytes = treeBytesOf(members);
  const limit = valueOf('treeBytesMax');
  found.push(
    bytes === undefined
      ? { level: 'note', text: 'the size of the tree was not checked: allow mntr, or add --admin or --config' }
      : reviewTreeSize(bytes, 'member', limit === undefined ? undefined : Number(limit)),
  );
  const again = '. Then check on its machine with --config, because ZooKeeper reports the settings of its start';
  return found.map(({ level, text }) => ({
    level,
    text: `${nameOf(next)}: ${text}${level === 'problem' ? again : ''}`,
  }));
}
