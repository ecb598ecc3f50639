// Reads a node's ACL, with the details that only a Corral server adds.

import type { CallOptions, Client } from '@corral/client';
import { JuteReader, JuteWriter, askForDetails, ops, readDetails } from '@corral/protocol';
import type { Acl, NodeDetails, OpName, Stat } from '@corral/protocol';
import { ifExists } from './walk.ts';

/** An internal method of Multi, which the client's declarations omit. */
interface EncodedSender {
  sendEncoded(
    op: OpName,
    path: string,
    body: Uint8Array,
    call: CallOptions,
  ): Promise<{ body: Uint8Array; zxid: number }>;
}

export const sendRecord = (client: Client, ...request: Parameters<EncodedSender['sendEncoded']>) =>
  (client.multi() as unknown as EncodedSender).sendEncoded(...request);

export interface Described {
  readonly acl: readonly Acl[];
  readonly stat: Stat;
  readonly details: NodeDetails | undefined;
}

/** The client copies a request at once, so one buffer serves all. */
const to = new JuteWriter();

/** For a missing node, it returns null, or details of the kind `missing`. */
export async function describeNode(client: Client, path: string, call: CallOptions): Promise<Described | null> {
  to.clear();
  ops.getACL.request.write(to, { path: client.fullPath(path) });
  askForDetails(to);
  const reply = await ifExists(sendRecord(client, 'getACL', path, to.view(), call));
  if (reply === null) return null;
  const from = new JuteReader(reply.body);
  const { acl, stat } = ops.getACL.response.read(from);
  return { acl: acl ?? [], stat, details: readDetails(from) };
}

/** False if the node has got another ACL between two reads, so that the value of one may not have had that of the other. */
export const hasSameAcl = (a: Pick<Stat, 'aversion'> & { czxid: bigint | number }, b: typeof a): boolean =>
  a.aversion === b.aversion && Number(a.czxid) === Number(b.czxid);
