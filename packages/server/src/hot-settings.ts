// Propagates hot setting changes to the components that cache a value. Those that read `settings.config` on each use
// need no entry here.
//
// Changes stay in one server's memory. In a znode they would need a quorum, and a bad value would survive every
// restart.

import { changesText, tuningOf } from '@corral/config';
import type { LiveSettings } from '@corral/config';
import { clientsMax } from '@corral/member';
import type { ClientListener, EngineHost } from '@corral/member';
import type { Logger } from '@corral/platform';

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
