// Operations that take several requests: put, ensurePath, deleteTree and childrenWithData. Each step can be retried,
// so they tolerate connection loss and concurrent writes.

import { childPath } from '@corral/protocol';
import type { CallOptions } from '../connection/call-options.ts';
import type { Acl, AclName, Data, DataInput, Stat } from '../data/results.ts';
import { ZkError } from '../lib/errors.ts';
import { inWindows } from '../lib/window.ts';
import { isAmbiguousLoss, stillAmbiguous } from './ambiguous-write.ts';
import { createNode } from './create.ts';
import type { ParentOptions } from './create.ts';
import { deleteNode, setData } from './idempotent.ts';
import type { RepeatOptions } from './idempotent.ts';
import { deleteAtomically, listWithData } from './keeper.ts';
import { exists, getChildren, getData, sync } from './reads.ts';
import { sharedTimeout } from './view.ts';
import type { View } from './view.ts';
import type { ReadOptions } from './consistency.ts';

/** Options of `client.put`. */
export interface PutOptions extends CallOptions, RepeatOptions, ParentOptions {
  /**
   * Access control list of a new node; an existing one keeps its own.
   * @default 'open'
   */
  readonly acl?: AclName | readonly Acl[] | undefined;
}

/** Options of `client.ensurePath`. */
export interface EnsurePathOptions extends CallOptions {
  /**
   * Access control list of the new nodes.
   * @default 'open'
   */
  readonly acl?: AclName | readonly Acl[] | undefined;
  /**
   * Kind of the new nodes.
   * @default 'persistent'
   */
  readonly mode?: 'container' | 'persistent' | undefined;
}

export async function putData(view: View, path: string, data: DataInput, options: PutOptions): Promise<Stat> {
  const limit = sharedTimeout(options, view.clock);
  let lossError: ZkError | null = null;
  const failure = (error: unknown): unknown => (lossError === null ? error : stillAmbiguous(error, lossError));
  for (;;) {
    try {
      return await setData(view, path, data, limit());
    } catch (error) {
      if (!ZkError.is(error, 'NoNode')) throw failure(error);
    }
    try {
      const { acl = 'open' } = options;
      return (await createNode(view, path, data, { ...limit(), acl })).stat;
    } catch (error) {
      // If another client or our unanswered create has made the node, loop and set its data.
      if (options.idempotent === true && isAmbiguousLoss(error)) lossError = error;
      else if (!ZkError.is(error, 'NodeExists')) throw failure(error);
    }
  }
}

export async function ensurePath(view: View, path: string, options: EnsurePathOptions): Promise<void> {
  const { acl = 'open', mode = 'persistent', ...rest } = options;
  const limit = sharedTimeout(rest, view.clock);
  let lossError: ZkError | null = null;
  try {
    // Call `exists` first, so that an existing path does not require CREATE permission on its parent.
    while ((await exists(view, path, limit())) === null) {
      try {
        await createNode(view, path, '', { ...limit(), acl, mode, parents: mode });
        return;
      } catch (error) {
        if (isAmbiguousLoss(error)) lossError = error;
        else if (!ZkError.is(error, 'NodeExists')) throw error;
      }
    }
  } catch (error) {
    throw lossError === null ? error : stillAmbiguous(error, lossError);
  }
}

export async function deleteTree(view: View, path: string, options: CallOptions): Promise<number> {
  if (view.root.full(path) === '/') throw new TypeError('the root cannot be deleted: name the nodes below it');
  let deleted = 0;
  const remove = async (each: string): Promise<boolean> => {
    try {
      await deleteNode(view, each, { ...options, idempotent: true });
      deleted += 1;
      return true;
    } catch (error) {
      // Another client has deleted the node, or added a child since the tree was listed.
      if (ZkError.is(error, 'NoNode')) return true;
      if (ZkError.is(error, 'NotEmpty')) return false;
      throw error;
    }
  };
  for (;;) {
    const levels = await levelsOf(view, path, options);
    const atOnce = levels.length > 1 ? await deleteAtomically(view, path, levels.flat(), options) : undefined;
    if (atOnce !== undefined) return deleted + atOnce;
    let isGone = true;
    for (const level of levels.reverse()) {
      isGone = (await inWindows(level, remove)).every(Boolean);
    }
    if (isGone) return deleted;
  }
}

export async function childrenWithData(view: View, path: string, given: ReadOptions): Promise<Map<string, Data>> {
  const { consistency, ...options } = given;
  if (consistency === 'linearizable') await sync(view, path, options);
  const read = async (name: string): Promise<[string, Data][]> => {
    try {
      return [[name, await getData(view, childPath(path, name), options)]];
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return [];
      throw error;
    }
  };
  const entries =
    (await listWithData(view, path, options)) ??
    (await inWindows((await getChildren(view, path, options)).children, read)).flat();
  return new Map(entries);
}

/** All paths of a tree by depth, topmost first. */
async function levelsOf(view: View, path: string, options: CallOptions): Promise<string[][]> {
  const levels: string[][] = [];
  const below = async (each: string): Promise<string[]> => {
    try {
      const { children } = await getChildren(view, each, options);
      return children.map((name) => childPath(each, name));
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return [];
      throw error;
    }
  };
  for (let level = [path]; level.length > 0; level = (await inWindows(level, below)).flat()) levels.push(level);
  return levels;
}
