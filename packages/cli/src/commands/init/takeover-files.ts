// The output of `corral init --from`: a systemd unit, the Java system properties, and instructions.

import { dirname, resolve } from 'node:path';
import { systemdUnit } from './machine.ts';
import type { Files } from './machine.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { lines } from '../../lib/verb.ts';
import type { Host } from './zookeeper-host.ts';

/** The file for the system properties. They may hold passwords, which a unit file would expose to all users. */
export const secretFile = 'corral.env';

export function hostFiles(host: Host): Files {
  const flags = host.properties.join(' ').replaceAll(/["\\$`]/g, String.raw`\$&`);
  return new Map([
    ['corral.service', unit(host)],
    [secretFile, `# The system properties that ZooKeeper had.\nSERVER_JVMFLAGS="${flags}"\n`],
    ['README.txt', `${summary(host)}\n${steps(host)}`],
  ]);
}

/** Generates Corral's systemd unit with the user and paths of this host's ZooKeeper installation. */
function unit({ configFile, loaded, cwd, user, group, program }: Host): string {
  const { dataDir, dataLogDir, reconfigEnabled, auditFile } = loaded.config;
  const confDir = dirname(configFile);
  const directories = [dataDir, dataLogDir, ...(reconfigEnabled ? [confDir] : [])];
  if (auditFile !== undefined) directories.push(dirname(resolve(cwd, auditFile)));
  const used = [configFile, cwd, ...program, ...Object.values(loaded.config)].filter((one) => typeof one === 'string');
  const usesBelow = (top: RegExp): boolean => used.some((path) => top.test(path));
  const own: Readonly<Record<string, string | undefined>> = {
    Description: "Corral, in ZooKeeper's place",
    // ZooKeeper ignores Corral's data directory lock, so systemd must never run both.
    Wants: 'network-online.target\nConflicts=zookeeper.service\nAfter=zookeeper.service',
    User: checked(user),
    ExecStart: [...program, 'server', configFile].map(checked).join(' '),
    Group: `${checked(group)}\nWorkingDirectory=${checked(cwd)}\nEnvironmentFile=/etc/corral/${secretFile}`,
    RequiresMountsFor: [...new Set(directories)].map(checked).join(' '),
    ReadWritePaths: [...new Set(directories)].map(checked).join(' '),
    ProtectHome: usesBelow(/^\/(home|root)(\/|$)/) ? 'read-only' : undefined,
    PrivateTmp: usesBelow(/^(\/var)?\/tmp(\/|$)/) ? 'no' : undefined,
  };
  return systemdUnit({
    dataDir: '',
    dataLogDir: '',
    confDir: '',
    installDir: '',
    user: '',
    reconfig: false,
  }).replaceAll(/^(\w+)=.*$/gm, (line, key: string) => (own[key] === undefined ? line : `${key}=${own[key]}`));
}

/** Rejects characters that are special to systemd: spaces, quotes, `%`, `$` and newlines. */
function checked(word: string): string {
  if (/^[\w./@+-]+$/.test(word)) return word;
  throw new UsageError(
    `${JSON.stringify(word)} is not allowed in a systemd unit: use a name of letters, digits, and . _ - /`,
  );
}

export function summary({ configFile, loaded, user, group, source, kept, changes }: Host): string {
  const { config, ensemble } = loaded;
  const location = ensemble === undefined ? 'a single server' : `server ${ensemble.sid} of an ensemble`;
  return lines([
    `This is ${location}. Java's arguments come from ${source}.`,
    '',
    'These stay:',
    `  ${configFile}`,
    `  the data in ${[...new Set([config.dataDir, config.dataLogDir])].join(' and ')}`,
    `  the user ${user}, with the group ${group}`,
    ...kept.map((setting) => `  ${setting}`),
    '',
    'These change:',
    ...changes.map((change) => `  ${change}`),
  ]);
}

function steps({ configFile, loaded: { ensemble } }: Host): string {
  const swap = (from: string, to: string, way: string): string[] => [
    ...(ensemble === undefined ? [] : [`  corral migrate check ${ensemble.sid}${way} --wait 5m -s HOST:PORT,... &&`]),
    `  sudo systemctl disable --now ${from} && sudo systemctl enable --now ${to}`,
  ];
  return lines([
    'Install the files of this directory. That does not disturb ZooKeeper:',
    '  sudo install -m 0644 corral.service /etc/systemd/system/',
    `  sudo install -D -m 0600 ${secretFile} /etc/corral/${secretFile}`,
    '  sudo systemctl daemon-reload',
    '',
    "Back up the data, and change over. If ZooKeeper's service has another name, put that here and in the unit:",
    `  sudo corral doctor --config ${configFile} &&`,
    ...swap('zookeeper', 'corral', ''),
    '',
    ensemble === undefined ? 'To go back:' : 'To go back (without the check, if this member is down anyway):',
    ...swap('corral', 'zookeeper', ' --back'),
  ]);
}
