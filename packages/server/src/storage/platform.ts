// How an append becomes durable. Only Linux's O_DSYNC is known to flush the drive's cache: Windows lacks the flag, and
// macOS needs F_FULLFSYNC. libuv's fdatasync uses that, and FlushFileBuffers on Windows.

import { constants } from 'node:fs';

/** The open flag that makes each write durable; 0 if each write must be followed by fdatasync instead. */
export const durableWriteFlag = (): number => (process.platform === 'linux' ? constants.O_DSYNC : 0);
