// Export files. The browser parses them, because a large YAML file would block a server. Loaded on demand.

import { limits } from '@corral/protocol';
import { utf8 } from '@corral/shell';
import { parseExport, textsOf } from '@corral/shell/export-format';
import type { Export, NodeJson } from '@corral/shell/export-format';
import { EncodingError, parseCommented } from '@corral/text';
import { formatBytes } from '../../format.ts';
import { t } from '../../strings/transfer.ts';

export { exportText } from '@corral/shell/export-format';

const fileBytesMax = 2 * limits.importBytesMax;

function checkSize(bytes: number, max: number): void {
  if (bytes > max) throw new Error(t.tooLarge(formatBytes(max)));
}

const parse = (text: string): Promise<Export<NodeJson>> =>
  parseExport(text, {
    nodeOf: (node) => ({ ...node, ctime: undefined }),
    checkDataLength: (length) => checkSize(length, limits.importBytesMax),
  });

/** Reads an export, and returns its nodes in the form that the API takes. */
export async function readExport(file: Blob): Promise<{ root: string; count: number; nodes: string }> {
  checkSize(file.size, fileBytesMax);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const { root, nodes } = await parseCommented('', bytes, parse, textsOf).catch((cause: unknown) => {
    throw cause instanceof EncodingError ? new Error(t.notText(cause.line), { cause }) : cause;
  });
  const lines = nodes.map((node) => JSON.stringify(node)).join('\n');
  checkSize(utf8(JSON.stringify(lines)).length, limits.importBytesMax);
  return { root, count: nodes.length, nodes: lines };
}
