// The message of a runoff, Corral's fallback for an election that yields no leader. It is framed like a notification,
// and sent only to a peer whose notifications end with the runoff mark. Other servers ignore that mark.

import { ProtocolError } from '../base/errors.ts';
import type { Zxid } from '../base/zxid.ts';
import { JuteReader } from '../jute/reader.ts';
import type { JuteWriter } from '../jute/writer.ts';
import { readZxid } from './numbers.ts';

/** "CRR" and 0xff. No notification starts with it, and no UTF-8 text ends with it. */
const mark = 0x435252ff;
const reportBytes = 37;

const standings = ['none', 'viable', 'leading', 'established'] as const;
const supports = ['none', 'possible', 'chosen'] as const;

export interface RunoffReport {
  /** The sender has no established leader, and asks for reports. */
  readonly isSeeking: boolean;
  /** The sender as a candidate. `viable`: a quorum could follow it. `leading`: it also accepts followers. */
  readonly standing: (typeof standings)[number];
  /** Whether the sender could follow the receiver, and whether it prefers the receiver to all others. */
  readonly support: (typeof supports)[number];
  /** The sender's own last zxid and current epoch. */
  readonly zxid: Zxid;
  readonly peerEpoch: number;
  /** Number of voters that could follow the sender. */
  readonly reach: number;
  /** The sender's place in the queue of candidates; lower places are tried first. */
  readonly place: number;
  /** The highest place among the sender and the voters that report to it. */
  readonly lastPlace: number;
}

/** Appends the runoff mark to the notification that is the only frame in `out`. */
export function writeRunoffMark(out: JuteWriter): void {
  out.int(mark);
  out.endFrame(0);
}

const isMarkAt = (message: Uint8Array, at: number): boolean =>
  message.length >= 4 && new JuteReader(message, at, at + 4).int() === mark;

/** True if the sender of this notification reads runoff reports. */
export const hasRunoffMark = (message: Uint8Array): boolean => isMarkAt(message, message.length - 4);

export function writeRunoffReport(out: JuteWriter, report: RunoffReport): void {
  const frame = out.beginFrame();
  out.int(mark);
  out.bool(report.isSeeking);
  out.int(standings.indexOf(report.standing));
  out.int(supports.indexOf(report.support));
  out.longNumber(report.zxid);
  out.int(report.peerEpoch);
  out.int(report.reach);
  out.int(report.place);
  out.int(report.lastPlace);
  out.endFrame(frame);
}

/** Reads a message, given without its length. Undefined if it is not a runoff report. Throws ProtocolError. */
export function readRunoffReport(message: Uint8Array): RunoffReport | undefined {
  if (!isMarkAt(message, 0)) return undefined;
  if (message.length < reportBytes)
    throw new ProtocolError(`runoff report has ${message.length} bytes; the minimum is ${reportBytes}`);
  const r = new JuteReader(message, 4, message.length);
  return {
    isSeeking: r.bool(),
    standing: readOneOf(r, standings, 'standing'),
    support: readOneOf(r, supports, 'support'),
    zxid: readZxid(r),
    peerEpoch: r.int(),
    reach: r.int(),
    place: r.int(),
    lastPlace: r.int(),
  };
}

function readOneOf<T>(r: JuteReader, values: readonly T[], field: string): T {
  const index = r.int();
  if (index < 0 || index >= values.length)
    throw new ProtocolError(`unknown ${field} ${index} in a runoff report: expected 0 to ${values.length - 1}`);
  return values[index];
}
