// Distinguishes a snapshot from an export by its first bytes.

import { open, stat } from 'node:fs/promises';
import { UsageError } from '../lib/exit-codes.ts';
import { exportBytesMax, exportTooLong } from '../nodes/capacity.ts';

const compressions = { '.gz': '\x1f\x8b', '.snappy': '\x82SNAPPY' };

/** Detects if a file is a snapshot or an export. Throws if it can be read as neither. */
export async function kindOfFile(file: string): Promise<'snapshot' | 'export'> {
  const byName = /(^|\/)snapshot\.[0-9a-f]+(\.gz|\.snappy)?$/i.test(file) ? 'snapshot' : 'export';
  // Decide by name unless it is a regular file: a pipe can be read only once, and a missing file fails later.
  const facts = file === '-' ? null : await stat(file).catch(() => null);
  if (facts?.isFile() !== true) return byName;
  const head = await headOf(file);
  if (head.startsWith('ZKSN')) return 'snapshot';
  for (const [extension, magic] of Object.entries(compressions)) {
    if (!head.startsWith(magic)) continue;
    if (file.toLowerCase().endsWith(extension) && !/(json|ya?ml)\.\w+$/i.test(file)) return 'snapshot';
    throw new UsageError(`${file} is compressed: decompress an export, or give a snapshot the extension ${extension}`);
  }
  // Trust a snapshot's file name, so that a corrupt header is reported as a damaged snapshot.
  if (byName === 'snapshot' && !/^(\{|corral:)/.test(head)) return 'snapshot';
  if (facts.size > exportBytesMax) throw exportTooLong(file);
  return 'export';
}

async function headOf(file: string): Promise<string> {
  const input = await open(file);
  try {
    const { buffer, bytesRead } = await input.read(Buffer.alloc(8), 0, 8, 0);
    return buffer.toString('latin1', 0, bytesRead);
  } finally {
    await input.close();
  }
}
