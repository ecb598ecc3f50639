// What the other packages need from Node and the system: the differences of Linux, macOS and Windows, timers, the log.

export { blockListOf, contains, isAddressOrSubnet, isLocalCaller, isLoopbackAddress } from './addresses.ts';
export type { AllowedPeers } from './addresses.ts';
export { useFastChecksums } from './checksums/simd.ts';
export { explainFileError } from './file-errors.ts';
export { freeMemory } from './free-memory.ts';
export { Logger } from './logger.ts';
export type { LogFields } from './logger.ts';
export { defaultEditor, findCommand, invocationOf, shellInvocation } from './os/commands.ts';
export type { Invocation } from './os/commands.ts';
export {
  durableWriteFlag,
  recoverReplacedFiles,
  renameFile,
  renameFileSync,
  syncDirectory,
  syncDirectorySync,
  syncFlags,
  temporaryPrefix,
} from './os/files.ts';
export { hasNodeOption, heapLimit, youngHeapLimit } from './os/heap.ts';
export { dataLimit, hardMemoryLimit, isOutOfMemory, memoryHigh } from './os/memory.ts';
export { makePrivateDirectory, newFileMode, newFileModeSync, protectSecret, readingGroupOf } from './os/permissions.ts';
export { describeProcess, hasLostParent, isAlive, startTicksOf } from './os/processes.ts';
export { acceptStopRequests, acceptsStopRequests, apartFromTerminal, killTree, requestStop } from './os/signals.ts';
export { isListening, isUnbound, openSocketDir, removeSocket } from './os/sockets.ts';
export type { SocketDir } from './os/sockets.ts';
export { errorCode, isWindows } from './os/system.ts';
export { asUser, canActAs, checkWritable } from './os/users.ts';
export type { User } from './os/users.ts';
export { TimeShare, sliceMs, timeShare } from './time-share.ts';
export { timerMs, within } from './timers.ts';
export { Turns, waitIn } from './turns.ts';
export { compatibleVersion, corralVersion } from './version.ts';
