// The stream format of snappy-java, which Apache writes when snapshots are compressed with snappy: a magic, two version
// numbers, then blocks with their lengths in front.

import { JuteReader, ProtocolError } from '@corral/protocol';
import snappy from 'snappyjs';

const magic = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00];
const versionsSupported = 1;
/** Limit on a block's declared length, so that a corrupt one cannot allocate gigabytes. Java writes 32 KiB blocks. */
const blockBytesMax = 1 << 26;

/** The next bytes of a file, fewer only at its end. They are valid until the next call. */
export type ReadNext = (length: number) => Uint8Array;

export function* unpackSnappyStream(read: ReadNext): Iterable<Uint8Array> {
  const header = read(16);
  if (header.length < 16 || magic.some((byte, at) => header[at] !== byte))
    throw new ProtocolError('not a snappy stream: the file lacks the snappy header');
  if (new JuteReader(header, 12).int() > versionsSupported)
    throw new ProtocolError('the snappy stream has a newer version than this release supports');
  for (let prefix = read(4); prefix.length > 0; prefix = read(4)) {
    const length = new JuteReader(prefix).int();
    if (length < 0 || length > blockBytesMax)
      throw new ProtocolError(`a snappy block has the impossible length ${length}`);
    const block = read(length);
    if (block.length < length) throw new ProtocolError('the snappy stream ends inside a block');
    yield unpackBlock(block);
  }
}

function unpackBlock(block: Uint8Array): Uint8Array {
  try {
    return snappy.uncompress(block, blockBytesMax);
  } catch (error) {
    throw new ProtocolError('cannot decompress a damaged snappy block', { cause: error });
  }
}
