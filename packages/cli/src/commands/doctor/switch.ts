// Finds the harm that a switch from a serving ZooKeeper would do. The server itself starts in all of these cases.

import { isIP } from 'node:net';
import type { Config, JavaOption, LoadedConfig } from '@corral/config';
import { apacheOn, binDirBeside } from '../../installation/inspect.ts';
import type { Inspected } from '../../installation/inspect.ts';
import { propertiesOf } from '../../installation/java-options.ts';
import { pidFileEdits } from '../../installation/unread.ts';
import { pidFileIn, readPid } from '../server/background.ts';
import type { Answer } from './old-server.ts';

const ipv4 = 'java.net.preferIPv4Stack';
const ipv4Line = `export JVMFLAGS="$JVMFLAGS "-D${ipv4}=true`;

type Logins = Pick<Config, 'requiredScheme' | 'requiresSasl' | 'enforceAuthEnabled' | 'enforceAuthSchemes'>;

/** The settings that would refuse clients which ZooKeeper 3.`minor` admits. */
export function addedLogins(logins: Logins, minor = Infinity): { name: keyof Logins; text: string }[] {
  const { requiredScheme, requiresSasl, enforceAuthEnabled, enforceAuthSchemes } = logins;
  const rows = [
    { name: 'requiredScheme', line: 'requireClientAuthScheme=sasl', isOn: requiredScheme === 'sasl', isKnown: false },
    { name: 'requiresSasl', line: 'sessionRequireClientSASLAuth=true', isOn: requiresSasl, isKnown: minor >= 6 },
    { name: 'enforceAuthEnabled', line: 'enforce.auth.enabled=true', isOn: enforceAuthEnabled, isKnown: minor >= 7 },
  ] as const;
  const enforced = rows.filter(({ isOn, isKnown }) => isOn && isKnown);
  if (enforced.some(({ name }) => name === 'requiresSasl' || enforceAuthSchemes.join() === 'sasl')) return [];
  const otherwise = minor >= 6 ? '. Only if every client uses SASL, set sessionRequireClientSASLAuth=true instead' : '';
  return rows
    .filter(({ isOn, isKnown }) => isOn && !isKnown)
    .map(({ name, line }) => ({
      name,
      text: `${line}: the running ZooKeeper ignores this key, but Corral would refuse clients without that login. Remove the key${otherwise}`,
    }));
}

export function switchProblems(loaded: LoadedConfig, java: Inspected, answer: Answer | undefined): string[] {
  const apache = apacheOn(loaded.config.dataDir);
  // The port also shows a ZooKeeper of another user or container.
  const minor = answer?.minor ?? (apache && Infinity);
  const problems = minor === undefined ? [] : loginProblems(loaded, java, minor);
  if (apache === undefined) return problems;
  // The unit of `init --from` needs no pid file.
  const edits = java.isRunning ? [] : pidFileEdits(binDirBeside(loaded.configFile!));
  if (edits.length > 0 && readPid(pidFileIn(loaded.config.dataDir, java.env)) !== apache.pid)
    for (const line of edits)
      problems.push(
        `${line} sets ZOOPIDFILE, and Corral does not run it: move the line to zkEnv.sh, with the path written out`,
      );
  return problems;
}

/** `plain` is the configuration of `corral server`, which has only the options of its own environment. */
export function plainIpv6Notes(plain: LoadedConfig, java: Inspected): string[] {
  if (!isIpv4Only(java.applied) || !mayOpenIpv6(plain)) return [];
  return [
    `corral server would accept IPv6 too, because it lacks -D${ipv4}=true of ${java.source}. ` +
      `Add to the environment of corral server: ${ipv4Line}`,
  ];
}

const isIpv4Only = (options: readonly JavaOption[]): boolean =>
  propertiesOf(options).get(ipv4)?.toLowerCase() === 'true';

function loginProblems({ config, sources }: LoadedConfig, java: Inspected, minor: number): string[] {
  return addedLogins(config, minor).map(({ name, text }) => {
    const again = sources[name] === java.source ? '. Then restart ZooKeeper, or check with --run-start-files' : '';
    return `${sources[name]}: ${text}${again}`;
  });
}

function mayOpenIpv6({ config, ensemble }: LoadedConfig): boolean {
  const own = ensemble?.config.members.get(ensemble.sid)?.addresses ?? [];
  const hosts = own.map(({ host }) => (config.quorumListenOnAllIps ? undefined : host));
  if (config.clientPort !== undefined) hosts.push(config.clientPortAddress);
  if (config.secureClientPort !== undefined) hosts.push(config.secureClientPortAddress);
  hosts.push(config.adminAddress, config.metricsAddress);
  return !config.isIpv4Only && hosts.some((host) => isIP(host ?? '') === 0);
}
