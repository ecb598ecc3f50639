// Entry point of the protocol package: the codecs, constants and helpers that clients and servers share.

export { JuteReader } from './jute/reader.ts';
export { copyBytes, intAt } from './jute/bytes.ts';
export { JuteWriter } from './jute/writer.ts';
export { decodeText, encodeText, isAscii } from './jute/text.ts';
export type { Infer } from './jute/record.ts';
export * as records from './client/records.ts';
export * as keeper from './client/keeper.ts';
export type { Acl, Stat } from './client/records.ts';
export {
  addWatchModes,
  createModes,
  errorTxnType,
  eventTypes,
  perms,
  syncConnected,
  watcherTypes,
  xids,
} from './client/constants.ts';
export type { CreateMode, EventType } from './client/constants.ts';
export { opName, opNames, opcodes, ops } from './client/ops.ts';
export type { OpName, OpRequest, OpResponse, OpRow } from './client/ops.ts';
export { ProtocolError, errorCodes, errorName, errorTable } from './base/errors.ts';
export type { ErrorName } from './base/errors.ts';
export { digestVersion } from './base/digest.ts';
export type { DigestHalves } from './base/digest.ts';
export { limits } from './base/limits.ts';
export { splitWords, trim, trimEnd, whiteSpace } from './base/white-space.ts';
export {
  absolutePath,
  baseName,
  below,
  childPath,
  isUndeletable,
  isValidPath,
  parentPath,
  pathProblem,
  quotaLimitsName,
  quotaStatsName,
  sequenceSuffix,
  systemPaths,
} from './paths/paths.ts';
export { charsets, decodedName, displayLimits, nameContains, shortName, textIn } from './admin/display.ts';
export type { Charset } from './admin/display.ts';
export { askForDetails, asksForDetails, readDetails, writeDetails } from './client/node-details.ts';
export type { NodeDetails } from './client/node-details.ts';
export { readExpectedCzxid, writeExpectedCzxid } from './client/expected-czxid.ts';
export { readMultiGuards, writeMultiGuards } from './client/multi-guards.ts';
export type { MultiGuard } from './client/multi-guards.ts';
export { anyVersion, conditionalSteps, farVersion, isNextVersion, unmatchableAclText } from './client/versions.ts';
export { parseTraceparent, traceContext } from './client/trace-context.ts';
export type { SpanIds } from './client/trace-context.ts';
export {
  clientName,
  labelField,
  labelJson,
  labelMatches,
  labelText,
  parseClientName,
  withSuperuserNamed,
} from './client/client-label.ts';
export type { ClientLabel } from './client/client-label.ts';
export { PathSet } from './paths/path-set.ts';
export {
  counterOf,
  epochMax,
  epochOf,
  formatSessionId,
  formatZxid,
  isSafeZxid,
  nextZxid,
  zxidHex,
  zxidNone,
  zxidOf,
  zxidZero,
} from './base/zxid.ts';
export type { Epoch, SessionId, Zxid } from './base/zxid.ts';
export { accelerateAdler32, adler32 } from './checksums/adler32.ts';
export { crc32, crc32OfView } from './checksums/crc32.ts';
export { isRecord, parseJson } from './base/strict-json.ts';
export { aclProblem, hasMaskedHash } from './client/acl-checks.ts';
export { isOpenAcl, openAcl, permOfLetter, permText, readAcls, writeAcls } from './client/acl.ts';
// The protocols between servers.
export { PacketReader, beginPacket, endPacket, packetNames, packetTypes, writePacket } from './quorum/packet.ts';
export type { PacketName, QuorumPacket } from './quorum/packet.ts';
export {
  learnerProtocolVersion,
  readAckEpoch,
  readHistoryId,
  readRosterBytes,
  readCommitAndActivate,
  readHandOver,
  readInformAndActivate,
  readKeeperMark,
  readLeaderInfo,
  readLearnerInfo,
  readNewLeader,
  readRequest,
  readRevalidateReply,
  readRevalidateRequest,
  readTouches,
  writeAckEpoch,
  writeHistoryId,
  writeCommitAndActivate,
  writeHandOver,
  writeInformAndActivate,
  writeKeeperMark,
  writeLeaderInfo,
  writeLearnerInfo,
  writeNewLeader,
  writeRequest,
  writeRevalidateReply,
  writeRevalidateRequest,
  writeTouches,
} from './quorum/bodies.ts';
export type { ForwardedRequest, HandOver, LearnerInfo } from './quorum/bodies.ts';
export {
  ballotNone,
  notificationEnd,
  parseInitialMessage,
  readNotification,
  writeInitialMessage,
  writeNotification,
} from './quorum/notification.ts';
export type { Ballot, ElectionState, HistorySummary, InitialMessage, Notification } from './quorum/notification.ts';
export { hasRunoffMark, readRunoffReport, writeRunoffMark, writeRunoffReport } from './quorum/runoff-report.ts';
export type { RunoffReport } from './quorum/runoff-report.ts';
export {
  isLeaseMessage,
  readLeaseMessage,
  readSessionIds,
  writeLeaseMessage,
  writeSessionIds,
} from './quorum/lease.ts';
export type { LeaseMessage } from './quorum/lease.ts';
export { formatHostPort } from './quorum/host-port.ts';
export type { HostPort } from './quorum/host-port.ts';
export { EnsembleConfigError, clientAddressesOf, formatMember, parseMember } from './quorum/member.ts';
export type { Member, MemberRole } from './quorum/member.ts';
export { formatEnsembleConfig, parseEnsembleConfig, sameMembers } from './quorum/ensemble-config.ts';
export type { EnsembleConfig } from './quorum/ensemble-config.ts';
export type {
  AdminAnswers,
  AdminCommandName,
  AdminConnection,
  AdminSetting,
  AdminSettingChange,
} from './admin/responses.ts';
export type { SelfCheck } from './admin/self-check.ts';
export { authPacket, authStatus, isAuthPacket, parseAuthPacket } from './quorum/auth-packet.ts';
export { digestAcceptor, digestInitiator, digestSecret, saslServices } from './sasl/digest-md5.ts';
export type { DigestLogin, SaslService } from './sasl/digest-md5.ts';
export type { DeferredSaslStep, DeferredToken, SaslAcceptor } from './sasl/acceptor.ts';
export { gssapiTokenBytesMax } from './sasl/acceptor.ts';
export { parseIpAddress } from './base/ip-address.ts';
export { sameSecret } from './base/same-secret.ts';
export { tlsRefusalIn, tlsRefusals } from './client/tls-refusals.ts';
export { withLazyIssuers } from './client/peer-chain.ts';
export { emptyRoster, formatRoster, parseRoster, rosterBytesMax } from './quorum/roster.ts';
export type { RosterRecord } from './quorum/roster.ts';
export { byteText, counted } from './base/format.ts';
export { Turns, patienceMsMin, widen } from './client/widening.ts';
export { NameResolver } from './names/resolver.ts';
export type { NameAnswer, NameCallback } from './names/resolver.ts';
export { lookupProgram } from './names/lookup-process.ts';
export { systemNames } from './names/system-names.ts';
export { readSuspicion, writeSuspicion } from './quorum/suspicion.ts';
export type { SuspicionMessage } from './quorum/suspicion.ts';
