// Builds the host's storage from the settings.

import type { LiveSettings } from '../config/live.ts';
import type { HostParts } from '../host/host.ts';
import type { Logger } from '../logging/logger.ts';
import { NodeStorage } from '../storage/node-storage.ts';
import { dataDirs } from '../storage/restore.ts';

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
