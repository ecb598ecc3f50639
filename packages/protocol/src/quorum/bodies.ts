// The data of a QuorumPacket for each type. Readers take the packet's `data` and return values, or views of content
// that is opaque here (a client's request, a transaction). Writers append to a packet begun with `beginPacket`. Bytes
// after the last known field are ignored, as Apache's servers do: a later release may add fields.

import { ProtocolError } from '../base/errors.ts';
import { JuteReader } from '../jute/reader.ts';
import { decodeText, encodeText } from '../jute/text.ts';
import type { JuteWriter } from '../jute/writer.ts';
import { epochMax, zxidZero } from '../base/zxid.ts';
import type { Epoch, SessionId, Zxid } from '../base/zxid.ts';
import { readServerId, readZxid } from './numbers.ts';

/** Version of the handshake with leaderInfo and ackEpoch; a peer that names a lower one is older than 3.4. */
export const learnerProtocolVersion = 0x10000;
/** Protocol version of a peer that does not name one. */
const oldestProtocolVersion = 1;

const touchBytes = 12;
const maxHistoryId = 1n << 53n;

function open(data: Uint8Array | null, bytesMin: number, what: string): JuteReader {
  if (data === null || data.length < bytesMin) {
    throw new ProtocolError(`${what} needs ${bytesMin} bytes of data, got ${data?.length ?? 'none'}`);
  }
  return new JuteReader(data);
}

const rest = (data: Uint8Array, at: number): Uint8Array => data.subarray(at);

/** The body of FOLLOWERINFO and OBSERVERINFO. */
export interface LearnerInfo {
  readonly sid: number;
  readonly protocolVersion: number;
  /** Version of the configuration the learner runs with. */
  readonly configVersion: Zxid;
}

/** Older peers leave out the configuration (12 bytes) or everything but their id (8 bytes). */
export function readLearnerInfo(data: Uint8Array | null): LearnerInfo {
  const r = open(data, 8, 'the handshake of a learner');
  const sid = readServerId(r);
  const protocolVersion = r.remaining >= 4 ? r.int() : oldestProtocolVersion;
  const configVersion = r.remaining >= 8 ? readZxid(r) : zxidZero;
  return { sid, protocolVersion, configVersion };
}

export function writeLearnerInfo(out: JuteWriter, info: LearnerInfo): void {
  out.longNumber(info.sid);
  out.int(info.protocolVersion);
  out.longNumber(info.configVersion);
}

/** leaderInfo: the handshake version of the leader. */
export function readLeaderInfo(data: Uint8Array | null): number {
  return open(data, 4, 'leaderInfo').int();
}

export function writeLeaderInfo(out: JuteWriter, protocolVersion: number = learnerProtocolVersion): void {
  out.int(protocolVersion);
}

/** Follows the version in leaderInfo if the leader accepts ClickHouse Keeper's writes: ASCII "kpr1". */
const keeperMark = 0x6b707231;

export const readKeeperMark = (data: Uint8Array | null): boolean =>
  data !== null && data.length >= 8 && new JuteReader(data, 4).int() === keeperMark;

export function writeKeeperMark(out: JuteWriter): void {
  out.int(keeperMark);
}

/** ackEpoch: the learner's current epoch; undefined if it had already accepted the new one. */
export function readAckEpoch(data: Uint8Array | null): Epoch | undefined {
  const epoch = open(data, 4, 'ackEpoch').int();
  if (epoch === -1) return undefined;
  if (epoch < 0 || epoch > epochMax) throw new ProtocolError(`ackEpoch has epoch ${epoch}, outside 0..${epochMax}`);
  return epoch as Epoch;
}

export function writeAckEpoch(out: JuteWriter, currentEpoch: Epoch | undefined): void {
  out.int(currentEpoch ?? -1);
}

/** The history id that Corral appends to ackEpoch: 0 if it has none, undefined from an Apache server. */
export function readHistoryId(data: Uint8Array | null): number | undefined {
  if (data === null || data.length < 12) return undefined;
  const r = new JuteReader(data, 4);
  const id = r.long();
  return id > -maxHistoryId && id < maxHistoryId ? Number(id) : undefined;
}

/** The roster (session key and ids of Corral members) that Corral appends to ackEpoch after the history id. */
export const readRosterBytes = (data: Uint8Array | null): Uint8Array => data?.subarray(12) ?? new Uint8Array(0);

export function writeHistoryId(out: JuteWriter, id: number): void {
  out.long(BigInt(id));
}

/** newLeader: the configuration as text. None, or a single byte, comes from peers that know no reconfiguration. */
export function readNewLeader(data: Uint8Array | null): string | undefined {
  return data === null || data.length <= 1 ? undefined : decodeText(data, 0, data.length);
}

export function writeNewLeader(out: JuteWriter, config: string): void {
  out.raw(encodeText(config));
}

/** revalidate, asked by a learner: is this session alive? */
export interface RevalidateRequest {
  readonly session: SessionId;
  readonly timeoutMs: number;
}

export function readRevalidateRequest(data: Uint8Array | null): RevalidateRequest {
  const r = open(data, 12, 'revalidate');
  return { session: r.long() as SessionId, timeoutMs: r.int() };
}

export function writeRevalidateRequest(out: JuteWriter, { session, timeoutMs }: RevalidateRequest): void {
  out.long(session);
  out.int(timeoutMs);
}

/** The leader's reply to a learner's REVALIDATE packet. */
export interface RevalidateReply {
  readonly session: SessionId;
  readonly valid: boolean;
}

export function readRevalidateReply(data: Uint8Array | null): RevalidateReply {
  const r = open(data, 9, 'the answer to revalidate');
  return { session: r.long() as SessionId, valid: r.bool() };
}

export function writeRevalidateReply(out: JuteWriter, { session, valid }: RevalidateReply): void {
  out.long(session);
  out.bool(valid);
}

/** An entry of a learner's PING reply: a session that was active since the previous ping. */
export interface Touch {
  readonly session: SessionId;
  readonly timeoutMs: number;
}

/** Reads the active sessions in a learner's PING reply. Throws ProtocolError if there are more than `countMax`. */
export function readTouches(data: Uint8Array | null, countMax = Infinity): Touch[] {
  if (data === null) return [];
  if (data.length > countMax * touchBytes)
    throw new ProtocolError(`a ping lists ${Math.floor(data.length / touchBytes)} sessions; the limit is ${countMax}`);
  if (data.length % touchBytes !== 0)
    throw new ProtocolError(`the session list of a ping has ${data.length} bytes, not a multiple of ${touchBytes}`);
  const r = new JuteReader(data);
  const touches: Touch[] = [];
  while (r.remaining > 0) touches.push({ session: r.long() as SessionId, timeoutMs: r.int() });
  return touches;
}

export function writeTouches(out: JuteWriter, touches: Iterable<Touch>): void {
  for (const { session, timeoutMs } of touches) {
    out.long(session);
    out.int(timeoutMs);
  }
}

/** request: a client's write or sync, forwarded by a learner. */
export interface ForwardedRequest {
  readonly session: SessionId;
  /** The client's xid; 0 for a request that the server generates itself. */
  readonly cxid: number;
  readonly opcode: number;
  /** The client's request without its header, unchanged. After reading, it shares the packet's memory. */
  readonly body: Uint8Array;
}

export function readRequest(data: Uint8Array | null): ForwardedRequest {
  const r = open(data, 16, 'a request');
  return { session: r.long() as SessionId, cxid: r.int(), opcode: r.int(), body: rest(r.bytes, r.at) };
}

export function writeRequest(out: JuteWriter, { session, cxid, opcode, body }: ForwardedRequest): void {
  out.long(session);
  out.int(cxid);
  out.int(opcode);
  out.raw(body);
}

/** commitAndActivate: the server that leads once the new configuration is active. */
export function readCommitAndActivate(data: Uint8Array | null): number {
  return readServerId(open(data, 8, 'commitAndActivate'));
}

export function writeCommitAndActivate(out: JuteWriter, designatedLeader: number): void {
  out.longNumber(designatedLeader);
}

/** informAndActivate: the designated leader and the reconfig transaction. */
export interface InformAndActivate {
  readonly designatedLeader: number;
  /** The serialized transaction. After reading, it shares the packet's memory. */
  readonly txn: Uint8Array;
}

export function readInformAndActivate(data: Uint8Array | null): InformAndActivate {
  const r = open(data, 8, 'informAndActivate');
  return { designatedLeader: readServerId(r), txn: rest(r.bytes, r.at) };
}

export function writeInformAndActivate(out: JuteWriter, { designatedLeader, txn }: InformAndActivate): void {
  out.longNumber(designatedLeader);
  out.raw(txn);
}

/** handOver: the leader's announcement of its successor. */
export interface HandOver {
  /** Leader of the next epoch. */
  readonly successor: number;
  /** The server id that owns each session. Empty except in the handover packet sent to the next leader. */
  readonly owners: ReadonlyMap<SessionId, number>;
}

/** Reads a handOver packet. Undefined for the first, empty one, which only asks the learner to hold requests. */
export function readHandOver(data: Uint8Array | null): HandOver | undefined {
  if (data === null || data.length === 0) return undefined;
  const r = open(data, 8, 'handOver');
  const successor = readServerId(r);
  const owners = new Map<SessionId, number>();
  while (r.remaining > 0) owners.set(r.long() as SessionId, readServerId(r));
  return { successor, owners };
}

export function writeHandOver(out: JuteWriter, { successor, owners }: HandOver): void {
  out.longNumber(successor);
  for (const [session, sid] of owners) {
    out.long(session);
    out.longNumber(sid);
  }
}
