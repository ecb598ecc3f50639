// The checks of `corral doctor` for a running ensemble. Each check is a function from facts to findings; examine.ts
// collects the facts.

import { warningDays } from '@corral/server';
import type { ClusterStatus } from '../cluster/members.ts';
import { byteText, counted } from '../verb.ts';

export interface Finding {
  readonly level: 'ok' | 'warning' | 'problem';
  readonly text: string;
  /** Advice. */
  readonly advice?: string;
}

export interface TreeFacts {
  readonly nodes: number;
  /** False when the walk stopped early. */
  readonly complete: boolean;
  readonly crowded: readonly { readonly path: string; readonly children: number }[];
  readonly heavy: readonly { readonly path: string; readonly bytes: number }[];
  readonly worldWritable: boolean;
}

export interface LiveFacts {
  readonly status: ClusterStatus;
  /** Null when no server serves clients. */
  readonly tree: TreeFacts | null;
  /** Milliseconds by which this machine's clock is ahead of the servers'. */
  readonly clockAheadMs: number | null;
  readonly writeMs: number | null;
  /** Answers to `mntr`, by address. */
  readonly metrics?: ReadonlyMap<string, string>;
}

const limits = {
  /** From this number of children on, a list of their names takes a megabyte. */
  children: 10_000,
  /** Half of what one request may carry. */
  bytes: 512 * 1024,
  averageMs: 20,
  clockMs: 1000,
  writeMs: 100,
  lag: 1000,
};
export const treeLimits = { children: limits.children, bytes: limits.bytes };

export function findings({ tree, ...facts }: LiveFacts): Finding[] {
  if (tree === null) return members(facts);
  const ofServers = [members, agreement, versions, latency, clock, writes, security].flatMap((check) => check(facts));
  return [...ofServers, ...crowds(tree), ...access(tree, facts)];
}

type ServerFacts = Omit<LiveFacts, 'tree'>;

function members({ status }: ServerFacts): Finding[] {
  const answering = status.members.filter(({ state }) => state === 'serving').length;
  const total = status.members.length;
  const leader = status.leader === null ? '' : `, server ${status.leader} leads`;
  const problems = status.problems.map((text): Finding => ({ level: 'problem', text }));
  if (answering === total) return [{ level: 'ok', text: `${answering}/${total} servers answer${leader}` }, ...problems];
  return problems;
}

function agreement({ status }: ServerFacts): Finding[] {
  if (status.members.every(({ lag }) => lag === null)) return [];
  const behind = status.members.filter(({ lag }) => lag !== null && lag > limits.lag);
  if (behind.length === 0) return [{ level: 'ok', text: 'no server is far behind the newest' }];
  return behind.map(({ address, lag }) => ({
    level: 'warning',
    text: `${address} is ${lag} transactions behind`,
    advice: 'look at its disk and network; readers there see old data',
  }));
}

function versions({ status }: ServerFacts): Finding[] {
  const found = new Set(status.members.flatMap(({ version }) => version ?? []));
  if (found.size <= 1) return [];
  const text = `servers run different versions: ${[...found].join(', ')}`;
  return [{ level: 'warning', text, advice: 'finish the rolling upgrade' }];
}

function latency({ status }: ServerFacts): Finding[] {
  return status.members.flatMap(({ address, latencyMs }): Finding[] =>
    latencyMs === null || latencyMs.avg <= limits.averageMs
      ? []
      : [
          {
            level: 'warning',
            text: `${address} answers after ${Math.round(latencyMs.avg)} ms on average`,
            advice: 'a slow disk for dataLogDir, or more load than it can carry: corral top',
          },
        ],
  );
}

function clock({ clockAheadMs }: ServerFacts): Finding[] {
  if (clockAheadMs === null || Math.abs(clockAheadMs) < limits.clockMs) return [];
  const text = `the clock here is ${Math.abs(clockAheadMs) / 1000} s ${clockAheadMs > 0 ? 'ahead of' : 'behind'} the leader’s`;
  return [
    { level: 'warning', text, advice: 'ages of nodes shown here are wrong by that much: synchronise the clocks' },
  ];
}

function writes({ writeMs }: ServerFacts): Finding[] {
  if (writeMs === null)
    return [{ level: 'warning', text: 'a write could not be tried', advice: 'no node may be made at /: give --auth' }];
  if (writeMs <= limits.writeMs) return [{ level: 'ok', text: `a write takes ${writeMs} ms` }];
  return [{ level: 'warning', text: `a write takes ${writeMs} ms`, advice: 'give dataLogDir a disk of its own' }];
}

function security({ metrics = new Map() }: ServerFacts): Finding[] {
  const found: Finding[] = [];
  for (const [address, text] of metrics) {
    const days = Number(/^zk_certificate_days_left\s+(\S+)/m.exec(text)?.[1]);
    if (days < warningDays) {
      found.push({
        level: days < 0 ? 'problem' : 'warning',
        text: `a certificate or revocation list of ${address} ${days < 0 ? 'has expired' : `expires in ${counted(days, 'day')}`}`,
        advice: 'its log names the file: corral certs renew',
      });
    }
    if (/^zk_session_passwords_keyed\s+0/m.test(text))
      found.push({
        level: 'warning',
        text: `${address} gives out session passwords that any client can compute`,
        advice: 'every member has to run Corral and to have joined once: docs/guide/secure.md',
      });
    if (/^zk_members_unauthenticated\s+1/m.test(text))
      found.push({
        level: 'warning',
        text: `${address} does not authenticate the other members`,
        advice: 'set up TLS between them: docs/guide/secure.md',
      });
  }
  return found;
}

function crowds(tree: TreeFacts): Finding[] {
  const crowded = tree.crowded.map(({ path, children }): Finding => ({
    level: 'warning',
    text: `${path} has ${children} children`,
    advice: 'spread them over several parents: listing them fills a megabyte and more',
  }));
  const heavy = tree.heavy.map(({ path, bytes }): Finding => ({
    level: 'warning',
    text: `${path} holds ${byteText(bytes)}`,
    advice: 'keep large things elsewhere and their address here',
  }));
  const seen = `${tree.nodes} nodes looked at${tree.complete ? '' : ', not all'}`;
  return crowded.length + heavy.length === 0
    ? [{ level: 'ok', text: `${seen}: none too large` }]
    : [...crowded, ...heavy];
}

function access(tree: TreeFacts, { metrics }: ServerFacts): Finding[] {
  if ([...(metrics?.values() ?? [])].some((text) => /^zk_access_rules_enabled\s+1/m.test(text)))
    return [{ level: 'ok', text: 'access rules are enforced' }];
  if (!tree.worldWritable) return [];
  return [
    {
      level: 'warning',
      text: 'anybody may create and delete nodes at /',
      advice: 'corral acl set / ... when others can reach the port',
    },
  ];
}
