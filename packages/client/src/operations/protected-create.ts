// Protected create: the node's name has a unique prefix, its mark. After a connection loss, the client searches for the
// mark instead of creating a second node.
//
// The search is reliable: it starts with `sync`, because the new server may lag, and servers reject requests from an
// old connection once the session has moved. If the create fails as ambiguous, the node is deleted in the background.

import { baseName, childPath, parentPath } from '@corral/protocol';
import { makeCall } from '../calls/call.ts';
import type { SubmitOptions } from '../connection/call-options.ts';
import { toNames, toStat } from '../data/results.ts';
import type { Created, DataInput, Stat } from '../data/results.ts';
import { makeError, ZkError } from '../lib/errors.ts';
import { amended } from '../lib/util.ts';
import { exponentialBackoff } from '../session/backoff.ts';
import { isAmbiguousLoss, stillAmbiguous } from './ambiguous-write.ts';
import { createNode } from './create.ts';
import type { ParentOptions } from './create.ts';
import { versionRequest } from './requests.ts';
import type { CreateOptions } from './requests.ts';
import { sharedTimeout } from './view.ts';
import type { View } from './view.ts';

type Options = CreateOptions & ParentOptions & SubmitOptions;

/** One attempt at a protected create: where its node would be, and the session it belongs to. */
interface Attempt {
  readonly parent: string;
  readonly mark: string;
  readonly path: string;
  readonly generation: number;
  readonly ephemeral: boolean;
}

const deniedRetryMs = 1000;

/** The node name prefix that identifies one create attempt, as in Curator's protected mode. */
const markOf = (id: string): string => `_c_${id}-`;

export async function createProtected(view: View, path: string, data: DataInput, options: Options): Promise<Created> {
  const limit = sharedTimeout(options, view.clock);
  for (;;) {
    const attempt = newAttempt(view, path, options);
    try {
      const made = await tryOnce(view, attempt, data, limit);
      if (made !== null) return made;
    } catch (error) {
      // With `pin: false`, retry in the next session under a new unique name prefix.
      if (options.pin !== false || !ZkError.is(error, 'SessionExpired')) throw error;
    }
  }
}

function newAttempt(view: View, path: string, options: Options): Attempt {
  const { machine } = view.connection;
  const parent = parentPath(path);
  const mark = markOf(view.clock.uuid());
  const generation = view.connection.generationOf(options) ?? machine.generation;
  const ephemeral = options.mode === 'ephemeral' || options.mode === 'ephemeralSequential';
  return { parent, mark, path: childPath(parent, mark + baseName(path)), generation, ephemeral };
}

/** Attempts the protected create once. Returns null if the node definitely was not created: the caller retries. */
async function tryOnce(view: View, attempt: Attempt, data: DataInput, limit: () => Options): Promise<Created | null> {
  const { generation } = attempt;
  try {
    return await createNode(view, attempt.path, data, amended(limit(), { generation }));
  } catch (error) {
    if (!ZkError.is(error) || !error.ambiguous) throw error;
    if (!isAmbiguousLoss(error)) {
      void view.drain.add(removeMarked(view, attempt), 'requests');
      throw error;
    }
    return await lookUp(view, attempt, error, limit);
  }
}

async function lookUp(view: View, attempt: Attempt, lossError: ZkError, limit: () => Options): Promise<Created | null> {
  const { generation, ephemeral } = attempt;
  try {
    const found = await find(view, attempt, () => ({ ...limit(), generation, alwaysQueue: true }));
    if (found === null) return null;
    const { machine } = view.connection;
    const owned = machine.generation === generation && found.stat.ephemeralOwner === machine.session?.id;
    if (!ephemeral || owned) return found;
    throw makeError('SessionExpired', { op: lossError.op, path: lossError.path });
  } catch (error) {
    void view.drain.add(removeMarked(view, attempt), 'requests');
    throw stillAmbiguous(error, lossError);
  }
}

/** Finds the node with this attempt's name prefix. `sync` first makes the session's earlier writes visible. */
async function find(view: View, attempt: Attempt, limit: () => SubmitOptions): Promise<Created | null> {
  const { connection, root } = view;
  const request = { path: root.full(attempt.parent) };
  const details = { path: attempt.parent };
  await connection.submit(makeCall('sync', { ...details, request, map: () => undefined }), limit());
  const list = makeCall('getChildren', {
    ...details,
    request: { ...request, watch: false },
    map: ({ children }) => toNames(children),
  });
  // No new `sync` is needed after a reconnect: a server accepts the client only if it has the client's last zxid.
  const names = await connection.submit(list, limit()).catch(unlessMissing<string[]>([]));
  const name = names.find((child) => child.startsWith(attempt.mark));
  if (name === undefined) return null;
  const path = childPath(attempt.parent, name);
  const exists = { path: root.full(path), watch: false };
  const call = makeCall('exists', { request: exists, path, map: ({ stat }): Stat | null => toStat(stat) });
  const stat = await connection.submit(call, limit()).catch(unlessMissing(null));
  return stat === null ? null : { path, stat };
}

/** Builds a `catch` handler that returns the given value for NoNode, and rethrows other errors. */
const unlessMissing =
  <T>(value: T) =>
  (error: unknown): T => {
    if (ZkError.is(error, 'NoNode')) return value;
    throw error;
  };

/**
 * Deletes the marked node, through transient errors and read-only mode. Not pinned to a session: the client may consider the session
 * expired while the servers still keep its ephemeral nodes.
 */
async function removeMarked(view: View, attempt: Attempt): Promise<void> {
  const options = { generation: null, alwaysQueue: true };
  for (let round = 0; ; round++) {
    try {
      const found = await find(view, attempt, () => options);
      if (found === null) return;
      const request = versionRequest(view.root, found.path, 'any');
      return await view.connection.submit(
        makeCall('delete', { request, path: found.path, map: () => undefined }),
        options,
      );
    } catch (error) {
      if (!ZkError.is(error)) throw error;
      if (error.code === 'NoAuth') return removeLater(view, attempt);
      if (!error.retryable && error.code !== 'NotReadOnly') return;
      if (isAmbiguousLoss(error)) continue;
      const delay = exponentialBackoff(round, () => view.clock.random())!;
      await new Promise<void>((resolve) => view.clock.after(delay, resolve, 'released'));
    }
  }
}

/**
 * An ephemeral node that an ACL hides would block a lock for the rest of its session. The ACL may stay, so a `close` that
 * drains does not wait for these attempts.
 */
function removeLater(view: View, attempt: Attempt): void {
  if (!attempt.ephemeral || view.connection.machine.generation !== attempt.generation) return;
  view.clock.after(deniedRetryMs, () => void removeMarked(view, attempt), 'released');
}
