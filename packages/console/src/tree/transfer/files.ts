// Export files. The browser parses them, because a large YAML file would block a server. Loaded on demand.

import { limits } from '@corral/protocol';
import { utf8 } from '@corral/shell';
import { parseExport } from '@corral/shell/export-format';
import { formatBytes } from '../../format.ts';
import { t } from '../../strings/transfer.ts';

export { exportText } from '@corral/shell/export-format';

const fileBytesMax = 2 * limits.importBytesMax;

function checkSize(bytes: number, max: number): void {
  if (bytes > max) throw new Error(t.tooLarge(formatBytes(max)));
}

function decode(bytes: Uint8Array): string {
  const encoding = bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8';
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text.includes('\n') ? text : text.replaceAll('\r', '\n');
  } catch (cause) {
    throw new Error(t.notText, { cause });
  }
}

/** Reads an export, and returns its nodes in the form that the API takes. */
export async function readExport(file: Blob): Promise<{ root: string; count: number; nodes: string }> {
  checkSize(file.size, fileBytesMax);
  const { root, nodes } = await parseExport(decode(new Uint8Array(await file.arrayBuffer())), {
    nodeOf: (node) => ({ ...node, ctime: undefined }),
    checkDataLength: (length) => checkSize(length, limits.importBytesMax),
  });
  const lines = nodes.map((node) => JSON.stringify(node)).join('\n');
  checkSize(utf8(JSON.stringify(lines)).length, limits.importBytesMax);
  return { root, count: nodes.length, nodes: lines };
}
