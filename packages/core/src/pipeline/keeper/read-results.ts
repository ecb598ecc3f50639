// Decodes one of Keeper's reads, and writes its result from the tree or from a virtual node.

import {
  ProtocolError,
  baseName,
  errorCodes,
  keeper,
  openAcl,
  opcodes,
  perms,
  records,
  writeAcls,
} from '@corral/protocol';
import type { JuteReader, JuteWriter } from '@corral/protocol';
import { costs } from '../connection/work-budget.ts';
import { startsWithKeeperPath } from '../keeper-format/paths.ts';
import { makeRoom } from '../requests/lists.ts';
import { mayRead } from '../requests/reads.ts';
import type { Request } from '../requests/reads.ts';
import type { VirtualNode } from './virtual-nodes.ts';

const { listFilters } = keeper;

export interface Read {
  readonly opcode: number;
  readonly path: string;
  /** True for /keeper and the paths below it. */
  readonly mayBeVirtual: boolean;
  readonly watch: boolean;
  readonly filter: number;
  readonly withStat: boolean;
  readonly withData: boolean;
}

export function decodeRead(opcode: number, body: JuteReader): Read {
  const mayBeVirtual = startsWithKeeperPath(body);
  const path = body.text();
  if (path === null) throw new ProtocolError(`the read request with opcode ${opcode} has no path`);
  const watch = opcode !== opcodes.getACL && body.bool();
  const hasOptions = opcode === opcodes.listWithData;
  const filter = hasOptions || opcode === opcodes.filteredList ? body.byte() : listFilters.all;
  return {
    opcode,
    path,
    mayBeVirtual,
    watch,
    filter,
    withStat: hasOptions && body.bool(),
    withData: hasOptions && body.bool(),
  };
}

export const isList = ({ opcode }: Read): boolean =>
  opcode !== opcodes.exists && opcode !== opcodes.getData && opcode !== opcodes.getACL;

/** Writes the fields of a node. */
interface FieldWriters<Node> {
  readonly name: (out: JuteWriter, node: Node) => void;
  readonly stat: (out: JuteWriter, node: Node) => void;
  readonly data: (out: JuteWriter, node: Node) => void;
}

function writeResult<Node>(
  out: JuteWriter,
  read: Read,
  fields: FieldWriters<Node>,
  node: Node,
  children: readonly Node[],
): void {
  if (read.opcode === opcodes.getData) fields.data(out, node);
  if (isList(read)) out.vector(children, fields.name);
  if (read.opcode !== opcodes.getChildren) fields.stat(out, node);
  if (read.opcode !== opcodes.listWithData) return;
  out.vector(read.withStat ? children : [], fields.stat);
  out.vector(read.withData ? children : [], fields.data);
}

const zeroStat = {
  czxid: 0n,
  mzxid: 0n,
  pzxid: 0n,
  ctime: 0,
  mtime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: 0n,
};

const virtualFields: FieldWriters<VirtualNode> = {
  name: (out, { path }) => out.text(baseName(path)),
  stat: (out, { data, children }) =>
    records.statRecord.write(out, { ...zeroStat, dataLength: data.length, numChildren: children.length }),
  data: (out, { data }) => out.buffer(data),
};

/** Writes the result of reading a /keeper node. No ACL applies, because ClickHouse disconnects if this read fails. */
export function writeVirtual(out: JuteWriter, read: Read, node: VirtualNode): void {
  makeRoom(out, node.data.length);
  if (read.opcode === opcodes.getACL) writeAcls(out, [{ ...openAcl[0], perms: perms.read }]);
  writeResult(out, read, virtualFields, node, read.filter === listFilters.ephemeral ? [] : node.children);
}

/** Writes the result of a read of the tree and returns 0, or writes nothing and returns an error code. */
export function writeStored(request: Request, read: Read): number {
  const { tree, access } = request.ctx;
  if (!access.mayRead(request.identities, read.path)) return errorCodes.NoAuth;
  const node = tree.find(read.path);
  if (node < 0) return errorCodes.NoNode;
  if (!mayRead(request, node, perms.read)) return errorCodes.NoAuth;
  const children = isList(read) ? listChildren(request, read, node) : [];
  if (children === undefined) return errorCodes.NoAuth;
  const nameAt = tree.pathLength(node) + 1;
  let bytes = read.opcode === opcodes.getData ? tree.dataLength(node) : 0;
  for (const child of children) {
    bytes += 4 + tree.pathLength(child) - nameAt;
    if (read.withStat) bytes += records.statBytes;
    if (read.withData) bytes += 4 + Math.max(0, tree.dataLength(child));
  }
  const { out } = request.connection.link;
  makeRoom(out, bytes + 12);
  const fields: FieldWriters<number> = {
    name: (to, child) => tree.writePath(child, to, nameAt),
    stat: (to, one) => tree.writeStat(one, to),
    data: (to, one) => tree.writeData(one, to),
  };
  writeResult(out, read, fields, node, children);
  return 0;
}

/** The children that pass the filter. Undefined if the list would reveal more than the name of an unreadable child. */
function listChildren(request: Request, { filter, withStat, withData }: Read, node: number): number[] | undefined {
  const { tree, access, work } = request.ctx;
  const inspects = withStat || withData || filter !== listFilters.all;
  const checksRules = inspects && access.guardsReads;
  work.spend(tree.childCount(node) * (checksRules ? costs.request : costs.child));
  const children: number[] = [];
  for (let child = tree.firstChild(node); child >= 0; child = tree.nextSibling(child)) {
    if (checksRules && !access.mayRead(request.identities, tree.path(child))) return undefined;
    if (inspects && !mayRead(request, child, perms.read)) return undefined;
    if (filter === listFilters.all || (tree.kind(child) === 'ephemeral') === (filter === listFilters.ephemeral))
      children.push(child);
  }
  return children;
}
