// Builds the host's storage from the settings.

import type { LiveSettings } from '@corral/config';
import type { HostParts } from '@corral/member';
import type { Logger } from '@corral/platform';
import { NodeStorage, dataDirs } from '@corral/storage';

export function storageParts(
  settings: LiveSettings,
  logger: Logger,
  onSync: (ms: number) => void,
): Pick<HostParts, 'storage' | 'dirs' | 'compression'> {
  const { config } = settings;
  const storage = new NodeStorage({
    dir: dataDirs(config).logDir,
    forceSync: config.forceSync,
    preallocBytes: config.preAllocSizeKb * 1024,
    warn: (message) => logger.warn({}, message),
    get syncWarningMs() {
      return settings.config.fsyncWarningThresholdMs;
    },
    onSync,
  });
  return { storage, dirs: dataDirs(config), compression: config.snapshotCompression === 'GZ' ? 'gz' : 'none' };
}
