// Propagates hot setting changes to the components that cache a value. Those that read `settings.config` on each use
// need no entry here.

import { changesText } from '../config/live.ts';
import type { LiveSettings } from '../config/live.ts';
import type { EngineHost } from '../host/host.ts';
import type { Logger } from '../logging/logger.ts';
import type { ClientListener } from '../net/client-listener.ts';
import { clientsMax } from '../metrics/process-gauges.ts';
import { tuningOf } from '../host/replica-options.ts';

interface Parts {
  readonly host: EngineHost;
  readonly listener: ClientListener;
  readonly logger: Logger;
}

export function applyHotSettings(settings: LiveSettings, { host, listener, logger }: Parts): void {
  // Subscribe the logging first, so that a change to a quieter log level is still logged.
  settings.follow('all', (_, changes) =>
    logger.warn({ changes: changesText(changes) }, 'settings changed until the next restart'),
  );
  settings.follow(['logLevel'], ({ logLevel }) => logger.setLevel(logLevel));
  settings.follow(['maxClientCnxns', 'maxCnxns'], ({ maxClientCnxns, maxCnxns }) =>
    listener.limit({ perAddressMax: maxClientCnxns, totalMax: clientsMax(maxCnxns) }),
  );
  settings.follow('all', (config) => host.step({ kind: 'tune', tuning: tuningOf(config) }));
}
