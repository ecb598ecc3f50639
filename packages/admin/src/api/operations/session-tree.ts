// Gives the writer of subtrees access to this server's tree, with the permissions of an HTTP caller.

import { ProblemError, problemOf } from '@corral/api';
import { memoryLimits } from '@corral/config';
import { inTurns, nodeAt, unreadable } from '@corral/history';
import type { ErrorCode, LiveTree, NodeState } from '@corral/history';
import { byteText, errorCodes, opcodes, systemPaths } from '@corral/protocol';
import type { Call } from '../context/call.ts';
import { Session } from '../session/session.ts';
import { forPipeline } from '../web/credentials.ts';
import { PastAccess } from './past-access.ts';

/** Memory limit of a restore, for the past and the live subtree each. It is low because the plan is on the JS heap. */
export const memoryMax = memoryLimits(0).subtreeBytesMax;
export const liveNodeBytes = 200;

/** It finds nodes by path, as node indexes may be reused while it yields. `bytesMax` limits what it reads after each sync. */
export function sessionTree(call: Call, bytesMax: number): LiveTree {
  const { host, session, caller } = call;
  let bytes = 0;
  const spend = (more: number): void => {
    bytes += more;
    if (bytes > bytesMax)
      throw new ProblemError(
        'TooLarge',
        `the subtree exceeds ${byteText(bytesMax)}; use the CLI, which has no such limit`,
      );
  };
  const audienceOf = (path: string): string | undefined => host.engine.inspect().access.audienceOf(path);
  const read = async (paths: readonly string[]): Promise<(NodeState | undefined)[]> => {
    const [{ tree }, access] = [host.engine.inspect(), new PastAccess(call)];
    const nodes: (NodeState | undefined)[] = [];
    await inTurns(paths, (path) => {
      const [stored, audience] = [nodeAt(tree, path), audienceOf(path)];
      const node = stored === undefined || audience === undefined ? stored : { ...stored, audience };
      spend(node === undefined ? 0 : path.length + (node.data?.length ?? 0));
      nodes.push(node === undefined || access.mayReadNow(path) ? node : unreadable);
    });
    return nodes;
  };
  return {
    fullPath: (path) => path,
    sync() {
      bytes = 0;
      return session.call('sync', { path: '/' });
    },
    read,
    stat: read,
    async children(paths) {
      const { tree } = host.engine.inspect();
      const children: string[] = [];
      await inTurns(paths, (path) => {
        const node = tree.find(path);
        if (node < 0) return;
        spend(liveNodeBytes * tree.childCount(node));
        for (let child = tree.firstChild(node); child >= 0; child = tree.nextSibling(child))
          children.push(tree.path(child));
      });
      return children.filter((path) => path !== systemPaths.zookeeper);
    },
    send: senderOf(session),
    withKey({ ids }) {
      const { address, isSecure } = caller;
      const identities = [...caller.identities.map(forPipeline), ...ids];
      const own = new Session(call, { address, isSecure, identities, name: 'http-api' }, () => undefined);
      return Promise.resolve({ send: senderOf(own), close: () => own.close() });
    },
    async audiences(paths) {
      const found: (string | undefined)[] = [];
      await inTurns(paths, (path) => void found.push(audienceOf(path)));
      return found;
    },
    accepts: (size) => Promise.resolve(size <= host.options.frameBytesMax),
    identities: () => Promise.resolve(caller.identities),
    error: writerErrors(() => 'log in as a user who has the permission'),
  };
}

const senderOf =
  (session: Session): LiveTree['send'] =>
  (op, path, body) =>
    session
      .send(opcodes[op], (to) => to.raw(body), { path })
      .then(
        ({ response, zxid }) => ({ body: response.bytes.slice(response.at, response.at + response.remaining), zxid }),
        codeOf,
      );

/** The writer's errors name their node, because it may lie anywhere in the subtree. */
export function writerErrors(loginAdvice: () => string): LiveTree['error'] {
  return (code, op, path, message, option) => {
    const advice = code === 'NoAuth' ? `; ${loginAdvice()}` : '';
    const extras = { path, ...(option && { option }) };
    return new ProblemError(code, `${op} ${path}: ${message ?? problemOf(code).title + advice}`, extras);
  };
}

function codeOf(error: unknown): ErrorCode {
  const code = error instanceof ProblemError ? error.problem.code : '';
  if (code === 'ConnectionLoss' || !Object.hasOwn(errorCodes, code)) throw error;
  return code as ErrorCode;
}
