// Converts between nodes and export files, within the memory of this process.

import { ExportError, exportText, parseExport as parseWith, textsOf } from '@corral/shell/export-format';
import type { DocumentFormat, Export, NodeJson } from '@corral/shell/export-format';
import type { Context } from '../lib/context.ts';
import { UsageError } from '../lib/exit-codes.ts';
import { dataJson } from '../lib/output.ts';
import { readCommented } from '../lib/values.ts';
import { aclFromJson, aclJson } from '../nodes/acl-text.ts';
import { checkNodeCount, exportBytesMax, exportTooLong } from '../nodes/capacity.ts';
import { sharedOpenAcl } from '../nodes/subtree.ts';
import type { CopiedNode } from '../nodes/subtree.ts';

const openAclJson = aclJson(sharedOpenAcl);

/** No format writes a field that is undefined. */
function nodeJson({ path, type, ttl, data: bytes, acl, audience, ctime, sequence }: CopiedNode): NodeJson {
  const { data, encoding } = dataJson({ data: bytes ?? new Uint8Array(0), hasData: bytes !== null });
  const rules = acl === sharedOpenAcl ? openAclJson : aclJson(acl);
  return { path, type, ttl, data, encoding, acl: rules, audience, ctime: ctime.toISOString(), sequence };
}

export async function documentText(
  root: string,
  nodes: readonly CopiedNode[],
  format: DocumentFormat,
): Promise<string> {
  try {
    return await exportText(root, nodes.map(nodeJson), format);
  } catch (error) {
    throw error instanceof RangeError && error.message.includes('string length') ? exportTooLong(root) : error;
  }
}

/** Parses an export. One that may be truncated is an error, unless the caller passes `onIncomplete`. */
export const parseExport = (text: string, onIncomplete?: (problem: string) => void): Promise<Export<CopiedNode>> =>
  parseWith(text, { nodeOf, onIncomplete, checkNodeCount, checkDataLength }).catch((cause: unknown) => {
    throw cause instanceof ExportError ? new UsageError(cause.message, { cause }) : cause;
  });

/** Reads an export from a file, or from standard input for `-`. */
export const readExportFile = (
  file: string,
  context: Context,
  onIncomplete?: (problem: string) => void,
): Promise<Export<CopiedNode>> =>
  readCommented(
    file,
    context,
    (text) =>
      parseExport(text, onIncomplete).catch((error: unknown) => {
        if (error instanceof UsageError && file !== '-') error.message = `${file}: ${error.message}`;
        throw error;
      }),
    textsOf,
  );

function checkDataLength(length: number): void {
  if (length > exportBytesMax) throw exportTooLong('the data of the nodes');
}

/** Omitted fields get their defaults. */
function nodeOf(node: NodeJson): CopiedNode {
  const {
    path,
    type = 'persistent',
    ttl,
    data = '',
    encoding = 'utf8',
    acl = openAclJson,
    audience,
    ctime,
    sequence,
  } = node;
  const [{ scheme, id, perms }] = acl;
  const isOpen = acl.length === 1 && scheme === 'world' && id === 'anyone' && perms === openAclJson[0].perms;
  return {
    path,
    type,
    ttl,
    data: data === null ? null : Buffer.from(data, encoding),
    acl: isOpen ? sharedOpenAcl : aclFromJson(acl),
    audience,
    ctime: new Date(ctime ?? 0),
    sequence,
  };
}
