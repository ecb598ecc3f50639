// The interface through which status and admin commands restore the vote of a running member.

/** The history that a member would vote with, if its vote were restored. */
export interface RemainingHistory {
  readonly zxid: number;
  /** The currentEpoch of that vote. */
  readonly epoch: number;
  readonly losses: readonly string[];
}

export interface RestoreRequest {
  /** The last zxid that the caller has compared with the other members. */
  readonly zxid: number | undefined;
  /** A lower bound for currentEpoch. */
  readonly epoch: number;
  /** True if another member's history is to win. */
  readonly follows: boolean;
  readonly dryRun: boolean;
}

export interface VoteRecovery {
  /** Changes with every start of the server. */
  readonly startId: string;
  /** A string says why the files cannot be repaired. Undefined until they are read, and with a vote or a leader. */
  remaining(): RemainingHistory | string | undefined;
  /** Schedules the repair and the restart. A string is the reason for refusing. */
  restore(request: RestoreRequest): RemainingHistory | string;
}
