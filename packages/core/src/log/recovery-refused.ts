// The error for data that a server refuses to start on, with the facts that an operator needs.

import { formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';

export interface RefusalFacts {
  readonly file: string;
  /**
   * True if data is corrupt or lost, so that no setting can help. Only then may a member set it aside automatically.
   */
  readonly isDamage?: boolean;
  /** Byte offset of the fault, if it has one. */
  readonly offset?: number;
  readonly problem: string;
  /** The first transaction that would be lost by dropping the damaged part. */
  readonly lostFrom?: Zxid;
  /** The first readable transaction after the damage. */
  readonly lostBefore?: Zxid;
  readonly advice: string;
}

export class RecoveryRefused extends Error {
  override readonly name = 'RecoveryRefused';
  readonly facts: RefusalFacts;

  constructor(facts: RefusalFacts) {
    super(describe(facts));
    this.facts = facts;
  }
}

function describe(facts: RefusalFacts): string {
  const place = facts.offset === undefined ? facts.file : `${facts.file} at offset ${facts.offset}`;
  return `${place}: ${facts.problem}.${lost(facts)} What to do: ${facts.advice}.`;
}

function lost({ lostFrom, lostBefore }: RefusalFacts): string {
  if (lostFrom === undefined) return '';
  if (lostBefore === undefined) return ` At risk: transactions from ${formatZxid(lostFrom)} on.`;
  const missing = `transactions from ${formatZxid(lostFrom)} to before ${formatZxid(lostBefore)}`;
  return ` At risk: ${missing}, and all later ones, which depend on them.`;
}
