// The CLI's tree for the subtree writer, within the console's rate limit, memory limit and read-only mode.

import { fullPath, writerErrors } from '@corral/admin';
import { ProblemError } from '@corral/api';
import type { Key, KeyedSession, LiveTree, NodeState } from '@corral/history';
import { byteText } from '@corral/protocol';
import { liveTree } from '../../transfer/live-tree.ts';
import { Link } from './link.ts';
import { costOf } from './rate-limit.ts';
import type { Requests } from './requests.ts';

const nodeBytes = (path: string): number => 200 + path.length;
const dataBytes = (node: NodeState | undefined): number => node?.data?.length ?? 0;
const noBytes = (): number => 0;

/** `signal` cancels it only until the first write, so that a closed tab leaves no half-written subtree. */
export function writerTree(requests: Requests, chroot: string, bytesMax: number, signal: AbortSignal): LiveTree {
  const { link, rate } = requests;
  let opened: LiveTree | undefined;
  let cancel: AbortSignal | undefined = signal;
  let bytes = 0;
  const run = async <T>(work: (tree: LiveTree) => Promise<T>, path?: string): Promise<T> => {
    const client = await link.client();
    opened ??= liveTree({ client: client.scope(chroot || '/'), call: { timeout: link.timeout } });
    return work(opened).catch((error: unknown) => Promise.reject(link.problemOf(error, path)));
  };
  const write = async <T>(work: (tree: LiveTree) => Promise<T>): Promise<T> => {
    requests.admitWrite();
    cancel = undefined;
    return await run(work);
  };
  const scan = async <T>(
    paths: readonly string[],
    read: (tree: LiveTree, path: string) => Promise<T[]>,
    bytesOf: (found: T) => number,
  ): Promise<T[]> => {
    const results = await rate.map(paths, async (path) => {
      await rate.take(1, cancel);
      const found = await run((tree) => read(tree, path), path);
      const size = found.reduce((sum, one) => sum + bytesOf(one), 0);
      bytes += size;
      if (bytes > bytesMax)
        throw new ProblemError('TooLarge', `the subtree exceeds ${byteText(bytesMax)}; use the command line`);
      await rate.take(costOf({ bytes: size }), cancel);
      return found;
    });
    return results.flat();
  };
  return {
    fullPath: (path) => fullPath(chroot, path),
    sync() {
      bytes = 0;
      return run((tree) => tree.sync());
    },
    read: (paths) => scan(paths, (tree, path) => tree.read([path]), dataBytes),
    stat: (paths) => scan(paths, (tree, path) => tree.stat([path]), noBytes),
    children: (paths) => scan(paths, (tree, path) => tree.children([path]), nodeBytes),
    send: (op, path, body) => write((tree) => tree.send(op, path, body)),
    // These two may probe with a write.
    accepts: (size) => write((tree) => tree.accepts(size)),
    identities: () => write((tree) => tree.identities()),
    withKey: (key) => write(() => keyedSession(requests, key)),
    audiences: (paths) => scan(paths, (tree, path) => tree.audiences([path]), noBytes),
    copiesAsPersistent: true,
    interrupted: () => link.stopping.signal,
    error: writerErrors(() => link.loginAdvice),
  };
}

/** In the shared session, the key would stay, and become a part of every later `auth` entry. */
async function keyedSession(requests: Requests, key: Key): Promise<KeyedSession> {
  const [{ timeout }, target] = [requests.link, requests.link.target!];
  const own = new Link({ server: target.server, timeout, target: () => Promise.resolve(target) });
  try {
    const keyed = await liveTree({ client: await own.client(), call: { timeout } }).withKey(key);
    const send: LiveTree['send'] = async (...request) => {
      requests.admitWrite();
      // An idle link closes.
      await own.client();
      return keyed.send(...request).catch((error: unknown) => Promise.reject(own.problemOf(error)));
    };
    return { send, close: () => own.close() };
  } catch (error) {
    await own.close();
    throw error;
  }
}
