// The order of zxids in a complete history. Zab uses the strict rule, and every reader of a log the wider one.

import { counterOf, nextZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';

/** A zxid with counter 0 marks the start of an epoch. Zab gives it to no transaction, but see `follows`. */
export const isEpochStart = (zxid: number): boolean => counterOf(zxid as Zxid) === 0;

/**
 * Zxids are consecutive within an epoch, and each epoch's counter starts at 1. They cannot show that the last
 * transactions of an epoch are missing.
 */
export function followsInZab(zxid: number, last: number): boolean {
  const counter = counterOf(zxid as Zxid);
  return counter === 1 ? zxid > last : counter > 1 && zxid === last + 1;
}

/**
 * The order in a log. A standalone server of Apache, or of Corral up to 0.3.0, carries its counter over into the epoch,
 * and so logs a transaction with counter 0.
 */
export const follows = (zxid: number, last: number): boolean => zxid === last + 1 || followsInZab(zxid, last);

/**
 * The zxid of the next transaction. A standalone server whose counter is used up enters the next epoch as Zab would,
 * because Corral up to 0.3.0 cannot read a transaction with counter 0. A leader steps down before that.
 */
export function nextTxnZxid(last: Zxid): Zxid {
  const next = nextZxid(last);
  return isEpochStart(next) ? nextZxid(next) : next;
}
