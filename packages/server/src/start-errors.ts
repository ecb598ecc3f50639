// Turns a startup error into one sentence with advice. Only unexpected errors keep their stack trace.

import { ConfigError, availableMemory, treeCapacity } from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import { byteText } from '@corral/protocol';
import { RecoveryRefused, repairCommand } from '@corral/core';
import { lacksAddress } from '@corral/member';
import { explainFileError, isOutOfMemory } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { DataDirInUse, dirArguments } from '@corral/storage';

/** Fields of a failed system call that Node may set. */
interface Failure extends NodeJS.ErrnoException {
  readonly address?: string;
  readonly port?: number;
  readonly hostname?: string;
}

const memoryAdvice = 'start it with more memory, then delete nodes or keep the memory (docs/guide/operate/sizing.md)';

const lateNetwork = '; if the network comes up after the server, set electionPortBindRetry=0';

/** Warns once while a tree too large for the memory is loaded: the kernel or V8 may end the process without a word. */
export function memoryWarning(logger: Logger): (treeBytes: number) => void {
  let bytesMax = 1.1 * treeCapacity('standalone'); // a tree may be in the reserve above its limit
  return (treeBytes) => {
    if (treeBytes <= bytesMax) return;
    bytesMax = Infinity;
    logger.warn(
      { treeBytes, memoryBytes: availableMemory().container },
      `the tree is large for this server's memory. If the process ends while loading it, it is out of memory: ${memoryAdvice}`,
    );
  };
}

export function explainStartError(error: unknown, loaded: Pick<LoadedConfig, 'config' | 'ensemble'>): string {
  if (error instanceof RecoveryRefused)
    return error.message.replace(repairCommand, () => `${repairCommand} --data-dir ${dirArguments(loaded.config)}`);
  if (error instanceof DataDirInUse || error instanceof ConfigError) return error.message;
  if (isOutOfMemory(error))
    return `out of memory: the server and its tree need more than the ${byteText(availableMemory().container)} that it may use; ${memoryAdvice}`;
  if (!(error instanceof Error)) return String(error);
  const failure: Failure = error;
  const text =
    failure.syscall === 'listen' || failure.syscall === 'getaddrinfo'
      ? explainNetworkError(failure, loaded)
      : explainFileError(failure);
  return text ?? failure.stack ?? failure.message;
}

function explainNetworkError(
  failure: Failure,
  { config, ensemble }: Pick<LoadedConfig, 'config' | 'ensemble'>,
): string | undefined {
  const { code, port } = failure;
  const host = failure.hostname ?? failure.address ?? '';
  const own = ensemble?.config.members.get(ensemble.sid);
  // A failure to listen has the resolved address, so a line with a host name shows only in the port.
  const isOwn =
    own?.addresses.some((one) => one.host === host || one.quorumPort === port || one.electionPort === port) === true;
  const where = isOwn
    ? `the line server.${own.sid}`
    : host === config.clientPortAddress
      ? 'clientPortAddress'
      : 'the configuration';
  const wrongId = isOwn
    ? `; if server.${own.sid} is another machine, change ${config.dataDir}/myid, otherwise correct the line or set quorumListenOnAllIPs=true`
    : '; choose a local address, or 0.0.0.0 for all interfaces';
  switch (code) {
    case 'EADDRINUSE':
      if (port !== undefined && port === config.secureClientPort)
        return `port ${port} is in use by another program; stop it or choose another secureClientPort`;
      return port === config.clientPort || port === undefined
        ? `port ${config.clientPort} is in use by another program; stop it or choose another clientPort`
        : `port ${port} of ${host} is in use by another program; stop it or choose another port in ${where}`;
    case 'EADDRNOTAVAIL':
      return `${host}, which ${where} names, is not an address of this machine${wrongId}${lateNetwork}`;
    case 'EACCES':
      return `no permission to listen on port ${port}; ports below 1024 are for root, choose a higher one`;
    default:
      return failure.syscall === 'getaddrinfo'
        ? `the name ${host}, which ${where} gives, cannot be resolved (${code})${wrongId}${lateNetwork}`
        : undefined;
  }
}

export function reportClosedPort(error: unknown, config: LoadedConfig['config'], logger: Logger): void {
  const reason = explainAdminError(error as Error, config);
  const until = lacksAddress(error) ? ', until this machine has its address' : '';
  logger.error({ reason }, `an HTTP port could not be opened; clients are served without it${until}`);
}

/** Explains why the admin or metrics port could not be opened. */
export function explainAdminError(failure: Failure, config: LoadedConfig['config']): string {
  const { code, address, hostname, port: taken } = failure;
  const isMetrics =
    taken === undefined
      ? hostname === config.metricsAddress && hostname !== config.adminAddress
      : [config.metricsPort, config.metricsHttpsPort].includes(taken) && taken !== config.adminPort;
  const [host, port] = isMetrics
    ? ['metricsProvider.httpHost', `metricsProvider.${taken === config.metricsHttpsPort ? 'https' : 'http'}Port`]
    : ['admin.serverAddress', 'admin.serverPort'];
  if (code === 'EADDRINUSE') return `port ${taken} is in use by another program; choose another ${port}`;
  if (code === 'EACCES') return `no permission to listen on port ${taken}; choose another ${port}, above 1023`;
  if (code === 'EADDRNOTAVAIL' || failure.syscall === 'getaddrinfo')
    return `${hostname ?? address} is not an address of this machine; correct ${host}`;
  return failure.message;
}
