// Compares the members' settings, CAs and revocations. They differ during every rolling change, so none is a problem.

import { comparedSettings, mustAgree } from '@corral/config';
import { counted } from '@corral/protocol';
import { fromEach, grouped, metricsWith, notRunOn, note, warning } from './facts.ts';
import type { Finding, LiveFacts } from './facts.ts';
import { groupsText } from './member-lists.ts';
import { isStandalone } from './membership.ts';

/** Values that are sometimes wanted, with what they risk. */
const risks = [
  ['forceSync', 'no', 'a power failure can lose acknowledged writes'],
  ['skipACL', 'yes', 'no ACL is checked'],
  ['autopurge.purgeInterval', '0', 'nothing is purged, so the disk fills up'],
  ['admin.enableServer', 'false', 'history, undo and backups cannot reach that server'],
] as const;

export function settings(facts: LiveFacts): Finding[] {
  const valuesOf = (key: string): [string, string[]][] =>
    grouped(fromEach(facts, 'vote', (report) => report.settings[key]).known);
  const differences = (isStandalone(facts) ? [] : comparedSettings).flatMap((key) => {
    const values = { key, groups: groupsText(valuesOf(key)) };
    if (valuesOf(key).length < 2) return [];
    return (mustAgree.includes(key) ? warning : note)({
      text: `${key} differs between the members: ${values.groups}`,
      advice:
        'unless that is meant or a change is under way, set the same value in each zoo.cfg, and restart one member at a time',
      kind: 'setting',
      values,
    });
  });
  const risky = risks.flatMap(([key, value, reason]) => {
    const servers = new Map(valuesOf(key)).get(value)?.join(', ');
    if (servers === undefined) return [];
    return note({
      text: `${key}=${value} on ${servers}: ${reason}`,
      kind: 'risky',
      values: { key, value, servers, reason },
    });
  });
  return [...differences, ...unstorable(facts), ...risky, ...ofFiles(facts), ...withheld(facts)];
}

function withheld({ reports }: LiveFacts): Finding[] {
  const addresses = [...reports].flatMap(([address, { selfCheck }]) =>
    selfCheck !== undefined && Object.keys(selfCheck.settings).length === 0 ? address : [],
  );
  return notRunOn(addresses, 'its settings need conf in 4lw.commands.whitelist');
}

function unstorable({ reports }: LiveFacts): Finding[] {
  return [...reports]
    .filter(([, report]) => report.settings['reconfigEnabled'] === 'true' && report.canStoreConfig === false)
    .map(([address]) =>
      warning({
        text: `${address} has reconfigEnabled=true, but cannot write the directory of its zoo.cfg, so it cannot apply a change of members`,
        advice: 'make that directory writable and restart it, or set reconfigEnabled=false on all members',
        kind: 'unstorable',
        values: { address },
      }),
    );
}

function ofFiles(facts: LiveFacts): Finding[] {
  const { known, unchecked } = fromEach(facts, 'vote', ({ selfCheck }) => selfCheck);
  const typos = known.flatMap(([address, { misspelled }]) =>
    misspelled.map(({ key, meant }) =>
      note({
        text: `${address} ignores the unknown key ${key}; did you mean ${meant}?`,
        kind: 'misspelled',
        values: { address, key, meant },
      }),
    ),
  );
  const edits = known.flatMap(([address, { edited }]) => {
    const keys = edited.join(', ');
    const text = `the zoo.cfg of ${address} was edited after its start, and it still runs with the earlier ${keys}`;
    return keys === '' ? [] : note({ text, advice: 'restart it', kind: 'edited', values: { address, keys } });
  });
  return [...typos, ...edits, ...unchecked];
}

const sides = { client: 'ssl', member: 'ssl.quorum' } as const;

/** Compares the gauges of a set. A release that has the gauge `serving` omits them only if that side has no TLS. */
function compareSets(
  facts: LiveFacts,
  set: 'cas' | 'revocations',
  report: (prefix: string, groups: string) => Finding,
): Finding[] {
  const { known, unchecked } = metricsWith(facts, 'serving');
  const found = Object.entries(sides).flatMap(([side, prefix]) => {
    const groups = grouped(
      known.flatMap(([address, { [`${side}_${set}`]: size = 0, [`${side}_${set}_hash`]: hash }]) =>
        hash === undefined
          ? []
          : [
              [
                address,
                `${counted(size, set === 'cas' ? 'CA' : 'revoked certificate')} (hash ${hash.toString(16)})`,
              ] as const,
            ],
      ),
    );
    return groups.length > 1 ? report(prefix, groupsText(groups)) : [];
  });
  return [...found, ...unchecked];
}

const copyAdvice = (key: string): string =>
  `unless a change is under way, copy the current file of ${key} to every member: docs/guide/operate/ensemble.md#replace-certificates`;

export const trust = (facts: LiveFacts): Finding[] =>
  compareSets(facts, 'cas', (prefix, groups) =>
    warning({
      text: `the members trust different CAs in ${prefix}.trustStore: ${groups}`,
      advice: copyAdvice(`${prefix}.trustStore.location`),
      kind: 'trust',
      values: { prefix, groups },
    }),
  );

export const revocations = (facts: LiveFacts): Finding[] =>
  compareSets(facts, 'revocations', (prefix, groups) =>
    warning({
      text: `the members have different revocation lists in ${prefix}.crl, so some admit a revoked certificate: ${groups}`,
      advice: copyAdvice(`${prefix}.crl.location`),
      kind: 'revocations',
      values: { prefix, groups },
    }),
  );
