// The reports that contenders send to the checker.

/** A configuration that a contender saw. */
export interface Seen {
  readonly n: number;
  readonly isLast: boolean;
  readonly version: number;
}

/** A party's visit to a double barrier. `proofs` are the time spans of its guarded writes. */
export interface BarrierStay {
  readonly party: number;
  readonly arrived: number;
  readonly proofs: { readonly from: number; readonly to: number }[];
  /** Null if `leave` did not succeed. */
  left: number | null;
}

/** Something was certainly held between two transactions. */
export interface HoldInterval<Weight> {
  readonly weight: Weight;
  readonly from: bigint;
  readonly to: bigint;
}

export type Message =
  | { readonly kind: 'write'; readonly of: 'lock' | 'election'; readonly token: bigint; readonly zxid: bigint }
  | { readonly kind: 'woken'; readonly path: string }
  | { readonly kind: 'put'; readonly job: string; readonly isSure: boolean }
  | { readonly kind: 'acked' | 'ack in doubt'; readonly job: string }
  | ({ readonly kind: 'barrier'; readonly group: number } & BarrierStay)
  | ({ readonly kind: 'stay'; readonly of: 'semaphore' } & HoldInterval<number>)
  | ({ readonly kind: 'stay'; readonly of: 'rwLock' } & HoldInterval<'reader' | 'writer'>)
  | { readonly kind: 'counted'; readonly after: bigint }
  | { readonly kind: 'count in doubt' | 'config changed' | 'end' }
  | { readonly kind: 'config seen'; readonly id: number; readonly seen: readonly Seen[] }
  | { readonly kind: 'complaint'; readonly text: string };

export type Report = (message: Message) => void;

/** First message to a process. */
export interface Work {
  readonly servers: string;
  readonly sessionTimeout: number;
  readonly parties: number;
  readonly contenders: readonly { readonly id: number; readonly group: number }[];
}
