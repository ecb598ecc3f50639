// One cluster of the console: the remote implementation of the API's tree and history.

import { setMaxListeners } from 'node:events';
import { ProblemError } from '@corral/api';
import type { TopicName } from '@corral/api';
import { formatZxid, limits } from '@corral/protocol';
import { aclEntryJson, statJson } from '@corral/server/console';
import type { Feed, HistoryAccess, RemoteCluster, TreeAccess } from '@corral/server/console';
import { observed } from '@corral/server/history';
import { fileProblem } from '../../lib/exit-codes.ts';
import { checkSameEnsemble } from '../history/same-ensemble.ts';
import type { History } from '../history/source.ts';
import { ChildLists } from './child-lists.ts';
import { Children } from './children.ts';
import { Link } from './link.ts';
import type { LinkOptions } from './link.ts';
import { Monitor } from './monitor.ts';
import { NodeFeed } from './node-feed.ts';
import { Requests, isProblem, kindOf } from './requests.ts';
import { Searches } from './search.ts';
import { spaceOf } from './space.ts';
import { Walk } from './walk.ts';
import { writerTree } from './writer-tree.ts';

type Files = Pick<History, 'archive' | 'labels'>;

interface ClusterOptions extends LinkOptions, Pick<RemoteCluster, 'name' | 'isWritable'> {
  readonly scanRate: number;
  /** Opens the data directory as it is now. */
  readonly history?: (() => Promise<Files>) | undefined;
}

/** The console may share a machine with a server. */
const replayBytesMax = 256 << 20;

export class Cluster implements RemoteCluster {
  readonly name: string;
  readonly isWritable: boolean;
  readonly hasHistory: boolean;
  readonly link: Link;
  readonly #history: ClusterOptions['history'];
  readonly #requests: Requests;
  readonly #lists: ChildLists;
  readonly #children: Children;
  readonly #searches: Searches;
  readonly monitor: Monitor;

  constructor(options: ClusterOptions) {
    this.name = options.name;
    this.isWritable = options.isWritable;
    this.hasHistory = options.history !== undefined;
    this.link = new Link(options);
    this.monitor = new Monitor(this.link);
    this.#history = options.history;
    this.#requests = new Requests(this.link, options);
    this.#lists = new ChildLists(this.#requests);
    this.#children = new Children(this.#requests, this.#lists);
    this.#searches = new Searches(this.#requests);
  }

  /** Opens the session. Throws if that fails, or the chroot does not exist. */
  async check(): Promise<void> {
    await this.link.client();
    if (this.link.chroot === '') return;
    await this.#requests.stat('/').catch((error: unknown) => {
      if (isProblem(error, 'NoNode')) throw error;
    });
  }

  access(signal: AbortSignal): ReturnType<RemoteCluster['access']> {
    if (this.link.stopping.signal.aborted) throw new ProblemError('Unavailable', 'corral console is stopping');
    // Each request of a scan's window may wait on it.
    setMaxListeners(0, signal);
    return { tree: this.#tree(signal), past: this.#past(signal), subscribe: (topic, path) => this.#feed(topic, path) };
  }

  #tree(signal: AbortSignal): TreeAccess {
    const [requests, { link }] = [this.#requests, this];
    const walk = new Walk(requests, this.#lists, signal);
    const acl: TreeAccess['acl'] = async (path) => {
      const { response } = await requests.call('getACL', { path });
      return { path, acl: (response.acl ?? []).map(aclEntryJson), stat: statJson(response.stat) };
    };
    return {
      chroot: link.chroot,
      requestBytesMax: limits.frameBytesMax,
      refusesTtl: false,
      call: requests.call,
      send: requests.send,
      lastZxid: () => link.lastZxid,
      restoredAt: () => 0,
      kindOf: (_, stat) => ({ kind: kindOf(stat) }),
      acl,
      async peek(path) {
        const stat = await requests.scanStat(path, signal);
        if (stat === 'missing') return undefined;
        // The permission ADMIN suffices for getACL.
        return stat === 'closed' ? (await acl(path)).stat : statJson(stat);
      },
      children: (query) => this.#children.page(query, signal),
      search: async (query) => {
        const page = await this.#searches.page(query, walk, signal);
        return { ...page, total: page.next === null ? page.scanned : Math.max(this.monitor.nodes, page.scanned + 1) };
      },
      space: async (query) => ({ ...(await spaceOf(query, walk)), zxid: formatZxid(link.lastZxid) }),
      live: (bytesMax) => writerTree(requests, link.chroot, bytesMax, signal),
    };
  }

  #past(signal: AbortSignal): HistoryAccess {
    const [open, { link }] = [this.#history, this];
    const live = (bytesMax: number) => writerTree(this.#requests, '', bytesMax, signal);
    let files: Files;
    return {
      async archive() {
        if (open === undefined)
          throw new ProblemError(
            'Unimplemented',
            "history needs a member's files: start corral console with --data-dir",
          );
        files = await open().catch((error: unknown) => {
          throw new ProblemError('Conflict', `--data-dir: ${fileProblem(error) ?? (error as Error).message}`);
        });
        const memoryMax = Math.min(files.archive.memoryMax, replayBytesMax);
        return observed({ ...files.archive, memoryMax }, () => signal.throwIfAborted());
      },
      labels: () => files.labels,
      // The operator can read these files anyway.
      policy: () => Promise.resolve({ seesName: () => true, mayRead: () => true }),
      live,
      async checkEnsemble(plan, archive) {
        const task = { client: await link.client(), call: {} };
        await checkSameEnsemble(task, archive, plan.goal, plan.live).catch((error: unknown) =>
          Promise.reject(link.problemOf(error)),
        );
      },
    };
  }

  #feed(topic: TopicName, path: string): Feed<TopicName> | Promise<Feed<TopicName>> {
    if (topic === 'tree') return NodeFeed.open(this.link, path);
    if (topic === 'metrics') return this.monitor.feed();
    throw new ProblemError('Unimplemented', `the topic ${topic} needs a Corral server's own API`);
  }
}
