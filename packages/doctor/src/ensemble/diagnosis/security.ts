// Checks certificates, authentication, the root's ACL and the admin ports.

import { counted, perms } from '@corral/protocol';
import { warningDays } from '@corral/security';
import { fromEach, hasMetrics, metricsWith, notRun, notRunOn, note, warning } from './facts.ts';
import type { Finding, LiveFacts, Report, Values } from './facts.ts';

const expiryText = (days: number): string => (days < 0 ? 'has expired' : `expires in ${counted(days, 'day')}`);

export function security(facts: LiveFacts): Finding[] {
  const { known, unchecked } = metricsWith(facts, 'session_passwords_keyed');
  const unusable = [...facts.reports].flatMap(([address, report]) => [
    ...(report.selfCheck?.tls_problems ?? []).map((problem) =>
      warning({ text: `${address} has a problem with TLS: ${problem}`, kind: 'tls', values: { address, problem } }),
    ),
    ...[...(report.selfCheck?.access_failures ?? []), ...missedRevocations(report, facts)].map((problem): Finding => ({
      level: 'problem',
      text: `${address} has a problem with logins: ${problem}`,
      kind: 'admission',
      values: { address, problem },
    })),
  ]);
  const measured = known.flatMap(([address, values]) => [
    ...expiries(address, values),
    // A healthy ensemble may have these for good. Asking more members than the user has named must add no warning.
    ...openings(address, values).map(facts.named?.has(address) === false ? note : warning),
  ]);
  return [...measured, ...unusable, ...unmeasured(facts), ...unchecked];
}

/** A list of `corral certs` never loses an entry, so a server with fewer revocations of that CA lacks one. */
function missedRevocations({ metrics, settings }: Report, { localCas = [] }: LiveFacts): string[] {
  const sides = { member: 'ssl.quorum', ...(settings['ssl.clientAuth'] !== 'none' && { client: 'ssl' }) };
  return Object.entries(sides).flatMap(([side, prefix]) =>
    localCas
      .filter(({ hash, revoked }) => metrics[`${side}_cas_hash`] === hash && metrics[`${side}_revocations`]! < revoked)
      .map(({ file }) => `it accepts a certificate that ${file} revokes; copy that file to its ${prefix}.crl.location`),
  );
}

function expiries(address: string, values: Values): Finding[] {
  const { certificate_days_left: days = Infinity, client_certificate_days_left: clientDays = Infinity } = values;
  const found: Finding[] = [];
  if (days < warningDays)
    found.push({
      level: days < 0 ? 'problem' : 'warning',
      text: `a certificate or revocation list of ${address} ${expiryText(days)}`,
      advice: 'that server’s log names the file, and says whether to renew it or to replace its CA',
      kind: days < 0 ? 'expired' : 'expiring',
      values: { address, days },
    });
  if (clientDays < warningDays)
    found.push({
      level: 'warning',
      text: `the certificate of a client of ${address} ${expiryText(clientDays)}`,
      advice: 'that server’s log names the client, which cannot reconnect without a valid certificate',
      kind: clientDays < 0 ? 'clientExpired' : 'clientExpiring',
      values: { address, days: clientDays },
    });
  return found;
}

function openings(address: string, values: Values): Parameters<typeof warning>[0][] {
  const found: ReturnType<typeof openings> = [];
  if (values['session_passwords_keyed'] === 0)
    found.push({
      text: `${address} issues session passwords that any client can compute`,
      advice: 'every member has to run Corral and to have joined once: docs/guide/operate/secure.md',
      kind: 'guessablePasswords',
      values: { address },
    });
  if (values['members_unauthenticated'] === 1)
    found.push({
      text: `${address} does not authenticate the other members`,
      advice: 'set up TLS between the members: docs/guide/operate/secure.md',
      kind: 'unauthenticated',
      values: { address },
    });
  return found;
}

/** Names the servers that serve but refused `mntr`, so that the missing findings do not pass for health. */
function unmeasured({ reports, status, named }: LiveFacts): Finding[] {
  const isDown = (at: string): boolean =>
    status.members.some(({ address, state }) => address === at && state !== 'serving');
  const silent = [...reports].filter(([at, report]) => named?.has(at) === true && !hasMetrics(report) && !isDown(at));
  if (silent.length === 0) return [];
  const text = `no metrics from ${silent.map(([at]) => at).join(', ')}, so limits, disks and certificates were not checked there`;
  return [{ level: 'warning', outcome: 'unchecked', text, advice: 'add mntr to 4lw.commands.whitelist' }];
}

/** For `LiveFacts.isRootOpen`. */
export const isOpenToAll = (acl: readonly { readonly scheme: string; readonly perms: number }[]): boolean =>
  acl.some(({ scheme, perms: bits }) => scheme === 'world' && (bits & perms.create) !== 0);

export function access({ reports, isRootOpen }: LiveFacts): Finding[] {
  if ([...reports.values()].some(({ metrics }) => metrics['access_rules_enabled'] === 1))
    return [{ level: 'ok', text: 'access rules are enforced', kind: 'ruled' }];
  if (isRootOpen === undefined) return [notRun('the ACL of / could not be read')];
  if (!isRootOpen) return [];
  return [
    {
      level: 'warning',
      text: 'any client may create and delete nodes at /',
      advice: 'if untrusted hosts can reach the client port, restrict the root: corral acl set / ...',
      commands: ['acl set'],
      kind: 'open',
    },
  ];
}

export function adminPorts(facts: LiveFacts): Finding[] {
  const probes = facts.adminPorts;
  if (probes === undefined) return [notRun('only corral doctor and corral console probe the admin ports')];
  const closed = [...probes].flatMap(([address, probe]) => (probe.kind === 'closed' ? [{ address, ...probe }] : []));
  const blocked = closed
    .filter(({ isMeantOpen }) => isMeantOpen)
    .map(({ address, failure }) =>
      warning({
        text: `the admin port of ${address} is meant to be open, but does not answer this machine: ${failure}`,
        advice:
          'history, undo and backups need it: check the firewall, admin.serverAddress and the certificates (docs/guide/operate/admin-port.md)',
        kind: 'adminClosed',
        values: { address, failure },
      }),
    );
  const servers = closed.flatMap(({ address, isMeantOpen }) => (isMeantOpen ? [] : address)).join(', ');
  const local = note({
    text: `the admin port of ${servers} is not open to this machine, so history, undo and backups do not work from here`,
    advice: 'docs/guide/operate/admin-port.md',
    kind: 'adminLocal',
    values: { servers },
  });
  const mapped = [...probes].flatMap(([address, { kind }]) => (kind === 'mapped' ? address : []));
  return [
    ...blocked,
    ...(servers === '' ? [] : [local]),
    ...notRunOn(mapped, 'the ports are mapped to others'),
    ...fromEach(facts, 'vote', ({ vote }) => vote?.admin_port).unchecked,
  ];
}
