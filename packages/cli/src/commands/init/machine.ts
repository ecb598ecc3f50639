// The files of one machine: zoo.cfg, myid and the systemd unit.

import { formatMember } from '@corral/protocol';
import type { Plan, PlannedMember } from './plan.ts';
import { tlsLines } from './tls.ts';

/** File contents by path, relative to the output directory. */
export type Files = ReadonlyMap<string, string>;

/** All `server.N` lines: the same on every machine. */
export function serverLines({ members, ports }: Pick<Plan, 'members' | 'ports'>): string[] {
  return members.map(({ id, host, role }) => {
    const addresses = [{ host, quorumPort: ports.quorum, electionPort: ports.election }];
    return `server.${id}=${formatMember({ sid: id, addresses, role, client: { host: '0.0.0.0', port: ports.client } })}`;
  });
}

export const timing = [
  '# Milliseconds. Sessions last between 2 and 20 ticks.',
  'tickTime=2000',
  '# Ticks that a follower may take to sync with the leader. Raise it for trees of many gigabytes.',
  'initLimit=10',
  '# Ticks without a packet after which leader and follower disconnect.',
  'syncLimit=5',
];

export const reconfigLines = [
  '# Members may be changed with "corral cluster add" and "remove". The server then rewrites this file.',
  'reconfigEnabled=true',
];

export function zooCfg(plan: Plan, { id, host, role }: PlannedMember): string {
  const { dataDir, dataLogDir, reconfig } = plan;
  return [
    `# Server ${id} of ${plan.members.length}: ${host}. The server id is in ${dataDir}/myid.`,
    '',
    `dataDir=${dataDir}`,
    ...(dataLogDir === dataDir ? [] : ['# A dedicated log disk makes writes faster.', `dataLogDir=${dataLogDir}`]),
    '',
    ...timing,
    '',
    ...tlsLines(plan, `${plan.confDir}/tls`),
    ...(role === 'observer' ? ['peerType=observer'] : []),
    ...(reconfig ? reconfigLines : []),
    '# host:quorum port:election port:role;client port. The same lines on every server.',
    ...serverLines(plan),
    '',
  ].join('\n');
}

/** The directory `server-N`. It has no file `initialize`: installed again on a new disk, that would let an empty member vote. */
export function machineFiles(plan: Plan, member: PlannedMember): Files {
  const directory = `server-${member.id}`;
  return new Map([
    [`${directory}/zoo.cfg`, zooCfg(plan, member)],
    [`${directory}/corral.service`, systemdUnit(plan)],
    [`${directory}/data/myid`, `${member.id}\n`],
  ]);
}

/** The command that runs Corral on the servers. systemd looks up a bare name in /usr/local/bin and /usr/bin. */
export const commandIn = (installDir: string | undefined): string =>
  installDir === undefined ? 'corral' : `/usr/bin/node ${installDir}/packages/cli/bin/corral.js`;

type UnitPlan = Pick<Plan, 'dataDir' | 'dataLogDir' | 'confDir' | 'installDir' | 'user' | 'reconfig'>;

export function systemdUnit({ dataDir, dataLogDir, confDir, installDir, user, reconfig }: UnitPlan): string {
  const writable = [...new Set([dataDir, dataLogDir, ...(reconfig ? [confDir] : [])])];
  return `[Unit]
Description=Corral, a coordination service
After=network-online.target
Wants=network-online.target
RequiresMountsFor=${writable.join(' ')}

[Service]
# The server calls systemd-notify once its data is loaded and its ports are open.
Type=notify
NotifyAccess=all
TimeoutStartSec=15min
User=${user}
Group=${user}
ExecStart=${commandIn(installDir)} server ${confDir}/zoo.cfg
# Time to finish the writes in flight and hand over leadership.
TimeoutStopSec=60
Restart=on-failure
RestartSec=3
# Exit code 2 is a configuration error, which a restart cannot fix.
RestartPreventExitStatus=2
LimitNOFILE=65536
UMask=0027

# The server needs only its data directories and the network.
ReadWritePaths=${writable.join(' ')}
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectProc=invisible
NoNewPrivileges=yes
CapabilityBoundingSet=
AmbientCapabilities=
LockPersonality=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
RemoveIPC=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM
# No MemoryDenyWriteExecute: the JIT compiler needs executable memory.

[Install]
WantedBy=multi-user.target
`;
}
