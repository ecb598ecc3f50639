// Codecs of the election port: the initial message that opens a connection, and the notifications that follow. A
// notification is a vote plus the sender's state. The sender's id is only in the initial message.

import { ProtocolError } from '../base/errors.ts';
import { JuteReader } from '../jute/reader.ts';
import { decodeText, encodeText } from '../jute/text.ts';
import type { JuteWriter } from '../jute/writer.ts';
import { epochMax, epochOf } from '../base/zxid.ts';
import type { Zxid } from '../base/zxid.ts';
import { bracketed, portOf, splitAtColons } from './host-port.ts';
import type { HostPort } from './host-port.ts';
import { readServerId, readUnlessNone, readZxid, writeUnlessNone } from './numbers.ts';

export const electionLimits = {
  /** Longest address list in an initial message. */
  addressBytesMax: 2048,
  /** Longest notification, without its length. */
  notificationBytesMax: 0x80000,
} as const;

/** Low halves of the protocol versions -65536 and -65535. */
const protocolLows = { v1: 0xffff0000, v2: 0xffff0001 } as const;
const initialHeadBytes = 20;

/**
 * The first bytes on an election connection. `v1` carries one address and `v2` one or more. A `legacy` peer
 * (before 3.5) sends only its id.
 */
export interface InitialMessage {
  readonly form: 'v1' | 'v2' | 'legacy';
  /** Undefined for an observer of an old release that has no id. */
  readonly sid: number | undefined;
  /** The sender's election addresses. Wildcard addresses cannot be dialed, and are omitted. */
  readonly addresses: readonly HostPort[];
}

/**
 * Reads the initial message at bytes[start, end); undefined if it is incomplete. `consumed` is its length. SASL or the
 * first notification follows.
 */
export function parseInitialMessage(
  bytes: Uint8Array,
  start: number,
  end: number,
): (InitialMessage & { readonly consumed: number }) | undefined {
  if (end - start < 8) return undefined;
  const r = new JuteReader(bytes, start, end);
  const high = r.int();
  const low = r.int() >>> 0;
  if (high >= 0) {
    r.at = start;
    return { form: 'legacy', sid: readPeerId(r), addresses: [], consumed: 8 };
  }
  if (high !== -1 || (low !== protocolLows.v1 && low !== protocolLows.v2)) {
    throw new ProtocolError('the election handshake has an unknown version');
  }
  if (r.remaining < initialHeadBytes - 8) return undefined;
  const sid = readPeerId(r);
  const length = r.int();
  if (length < 1 || length > electionLimits.addressBytesMax) {
    throw new ProtocolError(`election address list length ${length} is outside 1..${electionLimits.addressBytesMax}`);
  }
  if (r.remaining < length) return undefined;
  const addresses = parseAddresses(decodeText(bytes, r.at, r.at + length));
  return { form: low === protocolLows.v1 ? 'v1' : 'v2', sid, addresses, consumed: initialHeadBytes + length };
}

export function writeInitialMessage(out: JuteWriter, { form, sid, addresses }: InitialMessage): void {
  if (form === 'legacy') return writePeerId(out, sid);
  out.int(-1);
  out.int(protocolLows[form]);
  writePeerId(out, sid);
  out.buffer(encodeText(addresses.map(({ host, port }) => `${bracketed(host)}:${port}`).join('|')));
}

/** Old observers without an id send Long.MAX_VALUE. */
function readPeerId(r: JuteReader): number | undefined {
  const start = r.at;
  if (r.int() === 0x7fffffff && r.int() === -1) return undefined;
  r.at = start;
  return readServerId(r);
}

function writePeerId(out: JuteWriter, sid: number | undefined): void {
  if (sid !== undefined) return out.longNumber(sid);
  out.int(0x7fffffff);
  out.int(-1);
}

function parseAddresses(text: string): HostPort[] {
  const addresses: HostPort[] = [];
  for (const part of text.split('|')) {
    const [host, portText, ...more] = splitAtColons(part) ?? [''];
    const port = portOf(portText, 0);
    if (host === '' || port === undefined || more.length > 0)
      throw new ProtocolError('malformed election address: expected host:port');
    if (!isWildcard(host)) addresses.push({ host, port });
  }
  return addresses;
}

const isWildcard = (host: string): boolean => host === '0.0.0.0' || /^[0:]*:[0:]*$/.test(host);

const electionStates = ['looking', 'following', 'leading', 'observing'] as const;
export type ElectionState = (typeof electionStates)[number];

/** A vote as servers send it to each other. */
export interface Ballot {
  /** The sender's state. */
  readonly state: ElectionState;
  /** The candidate; undefined if the sender casts no vote, like an observer or a joining server. */
  readonly leader: number | undefined;
  /** Last zxid of the proposed leader; -1 where its history is not known. */
  readonly zxid: Zxid | undefined;
  /** The sender's logical clock; `ballotNone` when its vote is not the outcome of an election. */
  readonly round: number;
  /** Current epoch of the proposed leader; `ballotNone` after a reconfiguration handed leadership over. */
  readonly peerEpoch: number | undefined;
}

/** The round that Apache sends for a vote set without an election, at startup or by a reconfiguration. */
export const ballotNone = -1;

export interface Notification extends Ballot {
  /** The notification's format version; 0 for the two unversioned formats of old releases. */
  readonly version: number;
  /** The sender's committed configuration as unvalidated text; absent before notification format version 2. */
  readonly config: string | undefined;
  readonly summary?: HistorySummary;
}

/** The sender's own history. Corral may append it to a LOOKING notification; other readers ignore the extra bytes. */
export interface HistorySummary {
  readonly zxid: Zxid;
  /** The low 32 bits of the tree's digest. */
  readonly digest: number;
  readonly currentEpoch: number;
  /** The sender has no vote, and asks for the receiver's summary. */
  readonly isWaiting: boolean;
  /** The sender was the only voter when it logged its last transaction. One more byte, which older releases ignore. */
  readonly wasOnlyVoter?: boolean;
}

/** "CRH1" */
const summaryMark = 0x43524831;
const summaryBytes = 21;

/** The notification format version that Corral sends. */
export const notificationVersion = 2;
/** Sizes of the two old formats: without peerEpoch, and with it but with padding instead of the version. */
const shortFormBytes = 28;
const middleFormBytes = 40;

/** End offset of the frame at `start`, whose notification begins at `start + 4`. Undefined if it is incomplete. */
export function notificationEnd(bytes: Uint8Array, start: number, end: number): number | undefined {
  if (end - start < 4) return undefined;
  const length = new JuteReader(bytes, start, end).int();
  if (length < 1 || length > electionLimits.notificationBytesMax) {
    throw new ProtocolError(
      `election notification length ${length} is outside 1..${electionLimits.notificationBytesMax}`,
    );
  }
  return end - start - 4 >= length ? start + 4 + length : undefined;
}

/** Reads a notification, given without its length. Throws ProtocolError on one that must be dropped. */
export function readNotification(message: Uint8Array): Notification {
  if (message.length < shortFormBytes)
    throw new ProtocolError(`election notification has ${message.length} bytes; the minimum is ${shortFormBytes}`);
  const r = new JuteReader(message, 0, message.length, electionLimits.notificationBytesMax);
  const state = electionStates[readStateIndex(r)];
  const leader = readUnlessNone(r, readServerId);
  const zxid = readUnlessNone(r, readZxid);
  const round = readRound(r);
  if (message.length === shortFormBytes) {
    const peerEpoch = zxid === undefined ? undefined : epochOf(zxid);
    return { state, leader, zxid, round, peerEpoch, version: 0, config: undefined };
  }
  const peerEpoch = readUnlessNone(r, readPeerEpoch);
  const version = message.length === middleFormBytes ? 0 : r.int();
  const config = version > 1 ? readConfig(r) : undefined;
  const notification = { state, leader, zxid, round, peerEpoch, version, config };
  if (state !== 'looking' || r.remaining < summaryBytes || r.int() !== summaryMark) return notification;
  const summary = { zxid: readZxid(r), digest: r.int(), currentEpoch: r.int(), isWaiting: r.bool() };
  // Without the flag, the next byte belongs to the runoff mark.
  return { ...notification, summary: r.remaining > 0 && r.byte() === 1 ? { ...summary, wasOnlyVoter: true } : summary };
}

/** Appends a notification as a frame, length included, in the form that every server since 3.5 understands. */
export function writeNotification(
  out: JuteWriter,
  ballot: Ballot & { readonly config: string; readonly summary?: HistorySummary },
): void {
  const frame = out.beginFrame();
  out.int(electionStates.indexOf(ballot.state));
  writeUnlessNone(out, ballot.leader);
  writeUnlessNone(out, ballot.zxid);
  out.longNumber(ballot.round);
  writeUnlessNone(out, ballot.peerEpoch);
  out.int(notificationVersion);
  out.text(ballot.config);
  if (ballot.summary !== undefined) {
    out.int(summaryMark);
    out.longNumber(ballot.summary.zxid);
    out.int(ballot.summary.digest);
    out.int(ballot.summary.currentEpoch);
    out.bool(ballot.summary.isWaiting);
    if (ballot.summary.wasOnlyVoter === true) out.bool(true);
  }
  out.endFrame(frame);
}

function readStateIndex(r: JuteReader): number {
  const index = r.int();
  if (index < 0 || index >= electionStates.length)
    throw new ProtocolError(
      `unknown election state ${index} in a peer's vote: expected 0 to ${electionStates.length - 1}`,
    );
  return index;
}

function readRound(r: JuteReader): number {
  const round = r.longNumber();
  if (!Number.isSafeInteger(round) || round < ballotNone)
    throw new ProtocolError(`election round out of range in a peer's vote: ${round}`);
  return round;
}

function readPeerEpoch(r: JuteReader): number {
  const epoch = r.longNumber();
  if (epoch < ballotNone || epoch > epochMax) throw new ProtocolError(`peerEpoch of a vote out of range: ${epoch}`);
  return epoch;
}

function readConfig(r: JuteReader): string {
  const config = r.text();
  if (config === null) throw new ProtocolError('election notification has a negative configuration length');
  return config;
}
