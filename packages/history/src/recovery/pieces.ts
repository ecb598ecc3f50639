// The rules see a session's older runs as one. For the timeline, this keeps the largest of them apart.

import type { TxnInfo } from '../nodes.ts';

/** Consecutive runs that may be parts of one recursive delete. Only the user joins them. */
export interface Stretch {
  readonly first: TxnInfo;
  last: TxnInfo;
  nodes: number;
}

/** One run, or several neighbors. */
export interface Piece {
  readonly first: TxnInfo;
  readonly last: TxnInfo;
  /** That of its last delete. */
  readonly stretch: Stretch;
  readonly nodes: number;
  missing: number;
  readonly merged: boolean;
}

/** Room for the three largest runs, and for the others before, between and after them. */
const piecesMax = 7;

/** A merged piece has no size of its own, or ordinary traffic would in time outgrow any accident. */
export const singleSize = ({ merged, missing }: Piece): number => (merged ? 0 : missing);

/** Appends a piece. If there is no room, merges the smallest neighbors, and of equal ones the oldest. */
export function withPiece(older: readonly Piece[], newest: Piece): Piece[] {
  const pieces = [...older, newest];
  if (pieces.length <= piecesMax) return pieces;
  const sizes = older.map((piece, at) => Math.max(singleSize(piece), singleSize(pieces[at + 1])));
  const at = sizes.indexOf(Math.min(...sizes));
  const [earlier, later] = [pieces[at], pieces[at + 1]];
  return pieces.toSpliced(at, 2, {
    first: earlier.first,
    last: later.last,
    stretch: later.stretch,
    nodes: earlier.nodes + later.nodes,
    missing: earlier.missing + later.missing,
    merged: true,
  });
}
