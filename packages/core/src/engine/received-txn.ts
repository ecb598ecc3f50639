// Checks a transaction that arrived as bytes, before a member logs or applies it.

import { EnsembleConfigError, ProtocolError, formatZxid } from '@corral/protocol';
import type { EnsembleConfig, Zxid } from '@corral/protocol';
import type { Entry } from '../contract/effects.ts';
import { configIn, reconfigType } from '../log/reconfig-txn.ts';
import { peekType, readTxnPayload, txnHeaderBytes, validateTxnPayload } from '../log/txn-codec.ts';
import { UnreadableTxn } from '../zab/learning/learner-safety.ts';

/**
 * Validates a received transaction. Returns its configuration if it is a reconfig. Throws UnreadableTxn if it could not
 * be applied.
 */
export function checkTxn(zxid: Zxid, payload: Uint8Array): EnsembleConfig | undefined {
  try {
    const stated = validateTxnPayload(payload);
    if (stated !== zxid)
      throw new ProtocolError(`header zxid ${formatZxid(stated)} differs from the zxid of the proposal`);
    return configOf({ zxid, payload });
  } catch (error) {
    if (!(error instanceof ProtocolError) && !(error instanceof EnsembleConfigError)) throw error;
    const type = payload.length < txnHeaderBytes ? 'none' : peekType(payload, 0);
    throw new UnreadableTxn(
      `transaction ${formatZxid(zxid)} of type ${type} (${error.message}). It was not logged here. ` +
        'If the leader runs a newer version, upgrade this server',
    );
  }
}

/** The configuration in a reconfiguration's transaction; undefined for any other. */
export function configOf({ payload }: Entry): EnsembleConfig | undefined {
  if (peekType(payload, 0) !== reconfigType) return undefined;
  return configIn(readTxnPayload(payload, 0, payload.length).txn);
}
