// The one diagnosis of a running ensemble, for `corral doctor` and both consoles. Each check is a function from facts to
// findings; the caller collects the facts.

import { metricsWith, warning, withoutStatus } from './diagnosis/facts.ts';
import type { CheckName, Finding, LiveFacts, Outcome } from './diagnosis/facts.ts';
import { memberLists } from './diagnosis/member-lists.ts';
import { agreement, isStandalone, links, members } from './diagnosis/membership.ts';
import { crowds, disks, history, refusals, sequences } from './diagnosis/resources.ts';
import { access, adminPorts, security } from './diagnosis/security.ts';
import { revocations, settings, trust } from './diagnosis/settings.ts';
import { clock, latency, writes } from './diagnosis/speed.ts';
import { treeSize } from './tree-size.ts';

function versions(facts: LiveFacts): Finding[] {
  const found = new Set(facts.status.members.flatMap(({ version }) => version ?? []));
  const unchecked = withoutStatus(facts, 'version');
  if (found.size <= 1) return unchecked;
  const values = { versions: [...found].join(', ') };
  const text = `servers run different versions: ${values.versions}`;
  return [warning({ text, advice: 'finish the rolling upgrade', kind: 'versions', values }), ...unchecked];
}

function treeAndMemory(facts: LiveFacts): Finding[] {
  const metrics = new Map([...facts.reports].map(([address, report]) => [address, report.metrics]));
  return [
    ...treeSize({ metrics, grownSubtree: facts.grownSubtree }),
    ...metricsWith(facts, 'tree_limit_bytes').unchecked,
  ];
}

/** In the order of the output. A check that returns nothing has passed, so it must name what it could not see. */
const checks: Readonly<Record<CheckName, readonly [title: string, check: (facts: LiveFacts) => Finding[]]>> = {
  members: ['members', members],
  links: ['links between members', links],
  memberLists: ['member lists', memberLists],
  agreement: ['lag', agreement],
  versions: ['versions', versions],
  settings: ['settings', settings],
  latency: ['latency', latency],
  clock: ['clocks', clock],
  writes: ['test write', writes],
  security: ['TLS and logins', security],
  trust: ['trusted CAs', trust],
  revocations: ['revocations', revocations],
  adminPorts: ['admin ports', adminPorts],
  treeSize: ['tree size', treeAndMemory],
  crowds: ['node sizes', crowds],
  access: ['access', access],
  history: ['history', history],
  sequences: ['sequence counters', sequences],
  disks: ['disks', disks],
  refusals: ['limits', refusals],
};

const ofEnsembles: ReadonlySet<string> = new Set<CheckName>(['links', 'memberLists', 'trust', 'revocations']);

export interface Checked {
  readonly check: CheckName;
  readonly title: string;
  readonly findings: readonly (Finding & { readonly outcome: Outcome })[];
}

/** Scripts act on problems, so what only the report of a member that was not named shows is a warning. */
function limitProblems(check: (facts: LiveFacts) => Finding[], facts: LiveFacts): Finding[] {
  const { named, reports } = facts;
  if (named === undefined) return check(facts);
  const ofNamed = check({ ...facts, reports: new Map([...reports].filter(([address]) => named.has(address))) });
  const subjects = new Set(ofNamed.filter(({ level }) => level === 'problem').map(({ values }) => values?.['address']));
  return check(facts).map((one) =>
    one.level === 'problem' && !subjects.has(one.values?.['address']) ? { ...one, level: 'warning' } : one,
  );
}

export const diagnoseLive = (facts: LiveFacts): Checked[] =>
  Object.entries(checks)
    .filter(([name]) => !(isStandalone(facts) && ofEnsembles.has(name)))
    .map(([name, [title, check]]) => ({
      check: name as CheckName,
      title,
      findings: limitProblems(check, facts).map((one) => ({
        ...one,
        outcome: one.outcome ?? (one.level === 'ok' ? 'passed' : 'found'),
      })),
    }));

/** The outcome of a check with these findings. */
export const outcomeOf = (findings: readonly { readonly outcome?: Outcome | undefined }[]): Outcome =>
  (['found', 'unchecked'] as const).find((worst) => findings.some(({ outcome }) => outcome === worst)) ?? 'passed';
