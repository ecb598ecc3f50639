// Tries the ports without which a server does not start, for `corral doctor --config`.

import type { LoadedConfig } from '@corral/config';
import { addressesToBind, tryToBind } from '@corral/member';
import { errorCode } from '@corral/platform';
import { explainStartError } from './start-errors.ts';

export interface PortFailure {
  readonly port: number;
  /** Undefined for all interfaces, or for a name that cannot be resolved. */
  readonly address: string | undefined;
  /** That of the system, such as EADDRINUSE. Undefined if the configuration conflicts with itself. */
  readonly code: string | undefined;
  readonly text: string;
}

interface Wanted {
  readonly name: string;
  readonly host: string | undefined;
  readonly port: number | undefined;
  /** A server starts without its HTTP ports, but they may take a port that it needs afterward. */
  readonly isOptional?: boolean;
}

/** In the order in which a server opens them. */
function portsOf({ config, ensemble }: LoadedConfig): Wanted[] {
  const own = ensemble && (ensemble.config.members.get(ensemble.sid) ?? ensemble.nextConfig?.members.get(ensemble.sid));
  const peers = (own?.addresses ?? []).flatMap(({ host: named, electionPort, quorumPort }): Wanted[] => {
    const host = config.quorumListenOnAllIps ? undefined : named;
    return [
      { name: `the election port of server.${own?.sid}`, host, port: electionPort },
      { name: `the quorum port of server.${own?.sid}`, host, port: quorumPort },
    ];
  });
  const admin = [{ name: 'admin.serverPort', host: config.adminAddress, port: config.adminPort }];
  const metrics = [
    { name: 'metricsProvider.httpPort', host: config.metricsAddress, port: config.metricsPort },
    { name: 'metricsProvider.httpsPort', host: config.metricsAddress, port: config.metricsHttpsPort },
  ];
  const http = [
    ...(config.adminEnabled ? admin : []),
    ...(config.metricsProvider.endsWith('PrometheusMetricsProvider') ? metrics : []),
  ];
  return [
    ...peers,
    ...http.map((one) => ({ ...one, isOptional: true })),
    { name: 'secureClientPort', host: config.secureClientPortAddress, port: config.secureClientPort },
    { name: 'clientPort', host: config.clientPortAddress, port: config.clientPort },
  ];
}

/** Binds each port for a moment. The caller knows whether a port in use belongs to the server that is replaced. */
export async function portFailures(loaded: LoadedConfig): Promise<PortFailure[]> {
  const failures: PortFailure[] = [];
  const taken: (Pick<PortFailure, 'port' | 'address'> & Pick<Wanted, 'name'>)[] = [];
  for (const { name, host, port = 0, isOptional = false } of portsOf(loaded)) {
    if (port <= 0) continue;
    let address: string | undefined;
    try {
      const { main } = await addressesToBind(host, loaded.config);
      address = main === '0.0.0.0' || main === '::' ? undefined : main;
      const twin = taken.find((one) => one.port === port && (one.address ?? address) === (address ?? one.address));
      taken.push({ name, port, address });
      if (isOptional) continue;
      if (twin === undefined) await tryToBind(main, port);
      else
        failures.push({
          port,
          address,
          code: undefined,
          text: `${twin.name} and ${name} are both ${port}; change one`,
        });
    } catch (error) {
      if (!isOptional) failures.push({ port, address, code: errorCode(error), text: explainStartError(error, loaded) });
    }
  }
  return failures;
}
