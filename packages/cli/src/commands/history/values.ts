// Formats the nodes, changes and clients of a history, as text and as JSON.

import type { Acl } from '@corral/client';
import type { NodeState, Step, TxnInfo } from '@corral/history';
import { formatSessionId, formatZxid, labelText } from '@corral/protocol';
import type { ClientLabels } from '@corral/storage';
import { dataDiff } from '../../lib/data-diff.ts';
import { dataJson } from '../../lib/output.ts';
import type { Colors } from '../../lib/verb.ts';
import { aclEntryText, aclJson } from '../../nodes/acl-text.ts';

export const clientAcl = (acl: NodeState['acl']): Acl[] =>
  acl.map(({ perms, id: { scheme, id } }) => ({ scheme: scheme ?? '', id: id ?? '', perms }));

export async function authorOf({ zxid, time, session }: TxnInfo, labels: ClientLabels) {
  const client = (await labels.labelAt(session, zxid)) ?? null;
  return { zxid: formatZxid(zxid), time: new Date(time).toISOString(), session: formatSessionId(session), client };
}

export function authorText({ zxid, time, session, client }: Awaited<ReturnType<typeof authorOf>>): string {
  const who = session === '0x0' ? 'the server' : `${client === null ? '' : `${labelText(client)}  `}session ${session}`;
  return `${zxid}  ${time}  ${who}`;
}

function nodeJson(node: NodeState | undefined) {
  if (node === undefined) return null;
  const { data, version, kind, acl } = node;
  const content = dataJson({ data: data ?? new Uint8Array(0), hasData: data !== null });
  return { ...content, version, kind, acl: aclJson(clientAcl(acl)) };
}

export const changeJson = ({ op, before, after }: Step, path: string) => ({
  op,
  path,
  before: nodeJson(before),
  after: nodeJson(after),
});

const aclText = ({ acl }: NodeState): string => clientAcl(acl).map(aclEntryText).join(',');

/** Formats one change of a node: a heading line, then the differences. */
export function changeLines({ op, before, after }: Step, path: string, colors: Colors): string[] {
  if (op === 'advanceSequence') return [`  advance the sequence counter of ${path} to ${after!.sequence}`];
  const { kind } = after ?? before!;
  const details =
    op === 'setAcl'
      ? [colors.red(`- ${aclText(before!)}`), colors.green(`+ ${aclText(after!)}`)]
      : dataDiff(before?.data, after?.data, colors);
  const heading = `  ${colors.bold(`${op} ${path}`)}${kind === 'persistent' ? '' : ` (${kind})`}`;
  return [heading, ...details.map((detail) => `    ${detail}`)];
}
