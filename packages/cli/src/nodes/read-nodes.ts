// Reads a subtree into memory, for cp, mv, export, import, diff and sync.

import { ZkError, inWindows, preOrder } from '@corral/client';
import type { Acl, CallOptions, Client, Data, Stat } from '@corral/client';
import { isOpenAcl } from '@corral/protocol';
import { sortedNames } from '@corral/shell/sorted-names';
import { hasCode } from '../lib/exit-codes.ts';
import { checkDataBytes, checkNodeCount } from './capacity.ts';
import { describeNode, hasSameAcl } from './node-details.ts';
import type { Described } from './node-details.ts';
import { below, isSystemPath, sequenceOf, sharedOpenAcl } from './subtree.ts';
import type { Copied, CopiedNode } from './subtree.ts';
import { joined } from './walk.ts';

export interface ReadOptions {
  readonly recursive?: boolean;
  readonly onProgress?: (count: number) => void;
  /** Collects the unreadable nodes, which are left out with their subtrees. Without it, they fail the read. */
  readonly denied?: Set<string> | undefined;
  /**
   * For a reader of values alone: the relative paths at which it expects small ones. Such a node takes one request, and
   * comes without its type and with an empty ACL.
   */
  readonly smallValues?: ReadonlySet<string> | undefined;
}

/** A node that the walk has found. */
interface Listed extends Pick<Stat, 'aversion' | 'czxid' | 'dataLength' | 'version'>, Pick<Described, 'details'> {
  readonly path: string;
  readonly isEphemeral: boolean;
  readonly acl: readonly Acl[];
  readonly children: readonly string[];
  /** Undefined until the value is read, and null if the node is left out. */
  copy: CopiedNode | null | undefined;
}

/** A leaf takes two requests. The first tells the size of its value, which bounds the window of the second. */
export async function readNodes(
  client: Client,
  top: string,
  call: CallOptions,
  options: ReadOptions = {},
): Promise<Copied> {
  const [found, skipped]: [Listed[], string[]] = [[], []];
  const reader = new SubtreeReader(client, top, call, options);
  let [listed, dataBytes] = [1, 0];
  for await (const node of await reader.walk()) {
    listed += node.children.length;
    dataBytes += node.dataLength;
    checkNodeCount('tree', listed);
    checkDataBytes(dataBytes);
    if (node.isEphemeral) skipped.push(node.path);
    else found.push(node);
  }
  await inWindows(
    found.filter(({ copy }) => copy === undefined),
    async (node) => void (node.copy = await reader.copyOf(node)),
    ({ dataLength }) => dataLength,
  );
  return { nodes: found.flatMap(({ copy }) => copy ?? []), skipped };
}

const none: readonly never[] = [];

class SubtreeReader {
  readonly #client: Client;
  readonly #top: string;
  readonly #call: CallOptions;
  readonly #options: ReadOptions;
  #count = 0;

  constructor(client: Client, top: string, call: CallOptions, options: ReadOptions) {
    this.#client = client;
    this.#top = top;
    this.#call = call;
    this.#options = options;
  }

  async walk(): Promise<AsyncIterable<Listed>> {
    const first = await this.#describe(this.#top, this.#options.recursive ?? true);
    if (first === null) throw new ZkError('NoNode', { op: 'getACL', path: this.#top });
    const isWholeTree = this.#client.fullPath(this.#top) === '/';
    const visit = (parent: Listed, name: string): Promise<Listed | null> => {
      const path = joined(parent.path, name);
      if (isWholeTree && isSystemPath(path)) return Promise.resolve(null);
      const isSmall = this.#options.smallValues?.has(below(this.#top, path)) === true;
      return (isSmall ? this.#get(path) : this.#describe(path, true)).catch((error: unknown) =>
        this.#leaveOut(path, error),
      );
    };
    return preOrder(first, ({ children }) => children, visit);
  }

  /** Reads again until the value and the ACL belong together. */
  async copyOf(node: Listed): Promise<CopiedNode | null> {
    const { path } = node;
    try {
      for (let about: Listed | null = node; about !== null; about = await this.#describe(path, false)) {
        const data = await this.#client.get(path, this.#call);
        // The walk may be long past, and a value that was written since may fall under a newer access rule.
        const isOutdated = about === node && data.stat.version !== node.version;
        if (!isOutdated && hasSameAcl(data.stat, about)) return this.#copied(about, data);
      }
      return null;
    } catch (error) {
      // The children of a node that has been closed meanwhile would lack their parent.
      if (node.children.length > 0 && hasCode(error, 'NoAuth')) throw error;
      return this.#leaveOut(path, error);
    }
  }

  #leaveOut(path: string, error: unknown): null {
    const { denied } = this.#options;
    if (denied !== undefined && hasCode(error, 'NoAuth')) denied.add(path);
    else if (!hasCode(error, 'NoNode')) throw error;
    return null;
  }

  async #describe(path: string, listsChildren: boolean): Promise<Listed | null> {
    const described = await describeNode(this.#client, path, this.#call);
    if (described === null || described.details?.kind === 'missing') return null;
    const { acl, stat, details } = described;
    const children = listsChildren && stat.numChildren > 0 ? await this.#namesBelow(path) : none;
    const rules = isOpenAcl(acl)
      ? sharedOpenAcl
      : acl.map(({ perms: bits, id }) => ({ perms: bits, scheme: id.scheme ?? '', id: id.id ?? '' }));
    return listedOf(path, stat, children, rules, details);
  }

  async #get(path: string): Promise<Listed> {
    const data = await this.#client.get(path, this.#call);
    const node = listedOf(path, data.stat, data.stat.numChildren > 0 ? await this.#namesBelow(path) : none, none);
    node.copy = this.#copied(node, data);
    return node;
  }

  async #namesBelow(path: string): Promise<string[]> {
    return sortedNames((await this.#client.children(path, this.#call)).children);
  }

  /** Lists every field, because objects from a spread take much more memory. */
  #copied({ path, acl, details }: Listed, { data, hasData, stat }: Data): CopiedNode {
    this.#options.onProgress?.(++this.#count);
    return {
      path: below(this.#top, path),
      type: details?.kind === 'container' || details?.kind === 'ttl' ? details.kind : 'persistent',
      ttl: details?.kind === 'ttl' ? details.ttlMs : undefined,
      hidesKind: details === undefined,
      data: hasData ? data : null,
      acl,
      audience: details?.audience,
      ctime: stat.ctime,
      sequence: sequenceOf(stat),
    };
  }
}

function listedOf(
  path: string,
  { aversion, czxid, dataLength, ephemeralOwner, version }: Described['stat'] | Stat,
  children: readonly string[],
  acl: readonly Acl[],
  details?: Described['details'],
): Listed {
  const isEphemeral = ephemeralOwner !== 0n;
  return { path, isEphemeral, acl, details, aversion, czxid, dataLength, version, children, copy: undefined };
}
