// The README.txt that `corral init` writes: installation steps, with commands to copy.

import { count, quorumFacts, survivesWords } from '@corral/doctor';
import { formatHostPort, zxidZero } from '@corral/protocol';
import { shellQuote } from '@corral/text';
import { commandIn } from './machine.ts';
import type { Plan } from './plan.ts';
import { adminPort } from './tls.ts';

export function readme(plan: Plan): string {
  const { members, ports, dataDir, dataLogDir, confDir, installDir, user } = plan;
  const dirs = [...new Set([dataDir, dataLogDir])].join(' ');
  const lines = [
    `An ensemble of ${count(plan.voters, 'voter')}${observersWords(plan)}: ${toleranceOf(plan.voters)}.`,
    '',
    ...(plan.hasPlaceholderHosts
      ? ['The host names are placeholders: run corral init again with --hosts a,b,c --force.', '']
      : []),
    'On every machine (server-N is the directory for server N):',
    ...members.map(({ id, host, role }) => `  server-${id}  ${host}${role === 'observer' ? '  (observer)' : ''}`),
    '',
    'MACHINES WITH SYSTEMD',
    '',
    ...installLines(plan),
    `2. Open the ports: ${ports.client} for clients; ${ports.quorum} and ${ports.election} for the other servers`,
    `   only${plan.tls.includes('members') ? '' : ', because these two ports have no authentication'}.`,
    ...(plan.tls.includes('clients') ? adminPortLines : []),
    '3. Copy its directory to each machine, and run there as root, inside that directory:',
    '',
    `     id ${user} || useradd --system --home-dir ${shellQuote(dataDir)} --shell /usr/sbin/nologin ${user}`,
    `     install -d -o ${user} -g ${user} -m 0750 ${dirs}`,
    ...(plan.reconfig
      ? [
          `     install -d -o ${user} -g ${user} -m 0750 ${confDir}`,
          `     install -o ${user} -g ${user} -m 0640 zoo.cfg ${confDir}/`,
        ]
      : [`     test -d ${confDir} || install -d -m 0755 ${confDir}`, `     install -m 0644 zoo.cfg ${confDir}/`]),
    ...(plan.tls.length > 0 ? [`     install -D -o ${user} -g ${user} -m 0600 -t ${confDir}/tls tls/*`] : []),
    `     install -o ${user} -g ${user} -m 0640 data/myid ${dataDir}/`,
    '     install -m 0644 corral.service /etc/systemd/system/',
    '     systemctl daemon-reload && systemctl enable --now corral',
    '',
    '   Once the ensemble has run, begin with "A NEW OR REPLACED MACHINE" below.',
    '4. The ensemble forms when all voters run; to begin with a majority, run corral cluster initialize. Then:',
    '',
    ...statusCommands(plan).map((command) => `     ${commandIn(installDir)} ${command}`),
    '',
    ...certificateLines(plan),
    ...newMachineLines(plan),
    ...(plan.tls.includes('clients') ? consoleLines(plan) : autopsyLines(plan)),
    'More: ensemble.md, secure.md and upgrade.md in docs/guide/operate of the repository.',
    'For Kubernetes, prefer the Helm chart, which also scales and backs up: docs/guide/operate/kubernetes.md. Without Helm, build',
    'docker/Dockerfile, set the image in kubernetes/corral.yaml, and run: kubectl apply -f kubernetes/',
    '',
  ];
  return lines.join('\n');
}

const adminPortLines = [
  `   Open ${adminPort} for operators and monitoring: the servers listen there on all addresses. Anyone gets probes and`,
  '   metrics, and a client sees what its ACLs allow. Only admin.pem administers, and on a server also root',
  "   and the service's user. To keep the port local, add",
  '   admin.serverAddress=127.0.0.1 to every zoo.cfg; history, backups and settings then work only on the servers.',
];

const installLines = ({ installDir }: Plan): string[] =>
  installDir === undefined
    ? [
        '1. Install the command corral in /usr/local/bin or /usr/bin: the executable, the Debian package, or the npm package',
        '   with Node in one of these directories too. The service cannot read /home and /root.',
      ]
    : [`1. Node 26 as /usr/bin/node, and a compiled clone of Corral in ${installDir}`, '   (npm ci && npm run build).'];

function statusCommands({ members, ports, tls }: Plan): string[] {
  const servers = members.map(({ host }) => formatHostPort({ host, port: ports.client }));
  if (!tls.includes('clients')) return [`cluster status --server ${shellQuote(servers[0])}`];
  return [
    `context add admin ${shellQuote(servers.join())} --ca certs/clients/ca.pem --cert certs/clients/admin.pem`,
    'cluster status',
  ];
}

function certificateLines({ tls, confDir, members }: Plan): string[] {
  if (tls.length === 0) return [];
  return [
    'CERTIFICATES',
    '',
    'The directory certs holds the keys that sign certificates. Keep it safe, and off the servers.',
    'The certificates expire in five years, and the servers warn 30 days before. To renew them:',
    '',
    ...tls.map((purpose) => `     corral certs renew --dir certs/${purpose}`),
    '',
    'To lock a holder out, run "corral certs revoke NAME --dir certs/KIND". Both commands update the copies in',
    'server-N/tls and kubernetes/secret.yaml. Then give every server its files; it needs no restart:',
    '',
    '     corral certs sync . && {',
    ...members.map(
      ({ id, host }) => `       scp server-${id}/tls/* ${shellQuote(`root@${scpHost(host)}:${confDir}/tls/`)}`,
    ),
    '     }',
    '',
    'If you add or remove servers later, change that list too.',
    '',
    ...(tls.includes('clients') ? clientLines : []),
  ];
}

const scpHost = (host: string): string => (host.includes(':') ? `[${host}]` : host);

const clientLines = [
  'Each client needs a certificate: corral certs issue NAME --days 1825 --dir certs/clients',
  'For another superuser, add X509AuthenticationProvider.superUser.NAME=CN=NAME to every zoo.cfg, and restart the',
  'servers one at a time. Then you can revoke a colleague or the backup job without the others.',
  '',
];

/** The same steps as in docs/guide/operate/repair.md. */
function newMachineLines(plan: Plan): string[] {
  const { tls, confDir, user } = plan;
  const ifTls = (...lines: string[]): string[] => (tls.length > 0 ? lines : []);
  return [
    'A NEW OR REPLACED MACHINE',
    '',
    'A machine that takes over the name and id of a server skips step a. Run steps a and b in this directory.',
    '',
    'a. Make the directory of server N on the machine HOST:',
    '',
    '     cp -r server-1 server-N',
    '     echo N > server-N/data/myid',
    ...tls.flatMap((purpose) => [
      `     corral certs issue server-N --hosts HOST --days 1825 --dir certs/${purpose}`,
      `     cp certs/${purpose}/server-N.pem server-N/tls/${purpose}.pem`,
    ]),
    '',
    'b. Bring it up to date, with the settings of a server that runs on the machine MEMBER:',
    '',
    '     new=server-N member=root@MEMBER',
    '     (',
    '       set -e',
    ...ifTls('       corral certs sync .', `       ssh $member 'cd ${confDir} && tar -c tls/*-ca.pem' | tar -xC $new`),
    ...(tls.length > 0 ? [] : ['       ssh $member true']),
    `       ssh $member 'cd ${confDir} && cat zoo.cfg $(sed -n s/^dynamicConfigFile=//p zoo.cfg)' |`,
    `         grep -Ev '^(dynamicConfigFile|peerType)' > $new/zoo.cfg`,
    '       ssh $member systemctl cat corral > $new/corral.service',
    '     )',
    '',
    '   If it fails, correct the cause before you go on. If no member is left, skip the ssh commands.',
    '   For a new id, add its server.N line to that zoo.cfg, and see reconfiguration.md for making it a member.',
    'c. Follow steps 1 to 3 above. Before the last line, copy any other file that',
    '   zoo.cfg names from MEMBER, with its owner and mode. If zoo.cfg holds a secret, give it the owner and mode that it',
    plan.reconfig ? '   has there.' : `   has there. If it has reconfigEnabled=true, run: chown ${user}: ${confDir}`,
    'd. Compare the members: corral doctor',
    '',
  ];
}

const consoleLines = ({ installDir }: Plan): string[] => [
  'CONSOLE',
  '',
  'With the context "admin", this shows all members in a browser. The servers need no further setting:',
  '',
  `     ${commandIn(installDir)} console`,
  '',
];

/** Instructions for cross-member session diagnosis in the web console. Optional: it opens a port and needs a secret. */
function autopsyLines({ members, tls }: Plan): string[] {
  const urls = members.map(({ id, host }) => `${id}=https://${formatHostPort({ host, port: adminPort })}`).join();
  const hosts = members.map(({ host }) => host);
  return [
    'SESSION DIAGNOSIS ACROSS ALL MEMBERS (optional)',
    '',
    'Each console shows only what its own server recorded about a session. To let it query the other members:',
    '',
    ...(tls.includes('members')
      ? []
      : ['0. Give the servers certificates (ssl.quorum.*): corral init makes them unless you pass --no-member-tls.']),
    `1. Open port ${adminPort} for the other servers only.`,
    '2. Make one token for all servers: openssl rand -hex 24. It logs in as an administrator, so let only',
    "   the server's user read zoo.cfg from now on.",
    '3. Add these lines to every zoo.cfg, and restart the servers one at a time:',
    '',
    `     admin.serverAddress=${hosts.some((host) => host.includes(':')) ? '::' : '0.0.0.0'}`,
    '     admin.portUnification=true',
    `     console.members=${urls}`,
    '     console.token=TOKEN',
    '',
  ];
}

const observersWords = ({ members, voters }: Plan): string =>
  members.length === voters ? '' : ` and ${count(members.length - voters, 'observer')}`;

function toleranceOf(voters: number): string {
  const members = new Map(
    Array.from({ length: voters }, (_, index) => [
      index + 1,
      { sid: index + 1, addresses: [], role: 'participant' as const },
    ]),
  );
  const { size, survives } = quorumFacts({ version: zxidZero, members });
  return `the quorum is ${size}, so it ${survivesWords(survives)}`;
}
