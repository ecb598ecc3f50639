// A reconfig transaction writes the new configuration as text to /zookeeper/config.

import { decodeText, parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import type { Txn } from './txn.ts';

export const reconfigType = 16;

/** Parses the configuration in a reconfig transaction; undefined for other types. Throws EnsembleConfigError. */
export function configIn(txn: Txn): EnsembleConfig | undefined {
  if (txn.kind !== 'setData' || txn.code !== reconfigType || txn.data === null) return undefined;
  return parseEnsembleConfig(decodeText(txn.data, 0, txn.data.length));
}
