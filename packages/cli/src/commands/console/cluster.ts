// One cluster of the console: the remote implementation of the API's tree and history.

import { setMaxListeners } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { aclEntryJson, statJson } from '@corral/admin';
import type { Feed, HistoryAccess, RemoteCluster, TreeAccess, Unheard } from '@corral/admin';
import { ProblemError } from '@corral/api';
import type { TopicName } from '@corral/api';
import { observed } from '@corral/history';
import type { Archive } from '@corral/history';
import { limits } from '@corral/protocol';
import { queryTimeoutMs } from '../../connection/servers.ts';
import { fileProblem } from '../../lib/exit-codes.ts';
import { SourceFailed } from '../backup/source.ts';
import { checkSameEnsemble } from '../history/same-ensemble.ts';
import type { History } from '../history/source.ts';
import { ChildLists } from './child-lists.ts';
import { Children } from './children.ts';
import { Link } from './link.ts';
import type { LinkOptions } from './link.ts';
import { Monitor } from './monitor.ts';
import { NodeFeed } from './node-feed.ts';
import { ownPolicy } from './own-policy.ts';
import { Requests, isProblem, kindOf } from './requests.ts';
import { Scans } from './scans.ts';
import { writerTree } from './writer-tree.ts';

type Files = Pick<History, 'archive' | 'labels'> & { readonly unheard?: Unheard[] };

interface ClusterOptions
  extends LinkOptions, Pick<RemoteCluster, 'name' | 'isWritable' | 'command' | 'historyOptions'> {
  readonly scanRate: number;
  /** Opens the data directory as it is now. Without it, the members are asked. */
  readonly history?: (() => Promise<Files>) | undefined;
}

/** The console may share a machine with a server. */
const replayBytesMax = 256 << 20;

/** With --data-dir, the user has asked for what the files hold. */
const showsAll: Pick<HistoryAccess, 'policy'> = {
  policy: () => Promise.resolve({ seesName: () => true, mayRead: () => true }),
};

export class Cluster implements RemoteCluster {
  readonly name: string;
  readonly isWritable: boolean;
  readonly command: string;
  readonly historyOptions: string | undefined;
  readonly link: Link;
  readonly #history: ClusterOptions['history'];
  readonly #requests: Requests;
  readonly #lists: ChildLists;
  readonly #children: Children;
  readonly #scans: Scans;
  readonly monitor: Monitor;
  /** Undefined until the members are asked. */
  #hasHistory: Promise<boolean> | undefined;

  constructor(options: ClusterOptions) {
    this.name = options.name;
    this.isWritable = options.isWritable;
    this.command = options.command;
    this.historyOptions = options.historyOptions;
    this.#hasHistory = options.history && Promise.resolve(true);
    this.link = new Link(options);
    this.monitor = new Monitor(this.link);
    this.#history = options.history;
    this.#requests = new Requests(this.link, options);
    this.#lists = new ChildLists(this.#requests);
    this.#children = new Children(this.#requests, this.#lists);
    this.#scans = new Scans(this.#requests, this.#lists, () => this.monitor.nodes);
  }

  /** Opens the session. Throws if that fails, or the chroot does not exist. */
  async check(): Promise<void> {
    await this.link.client();
    void this.hasHistory();
    if (this.link.chroot === '') return;
    await this.#requests.stat('/').catch((error: unknown) => {
      if (isProblem(error, 'NoNode')) throw error;
    });
  }

  /** The console says before a delete whether it could undo it. Its page must not wait long for a cluster that is down. */
  hasHistory(): Promise<boolean> {
    this.#hasHistory ??= this.monitor.members.history(replayBytesMax).then(
      () => true,
      () => false,
    );
    return Promise.race([this.#hasHistory, setTimeout(2 * queryTimeoutMs, false, { ref: false })]);
  }

  readonly askMembers: RemoteCluster['askMembers'] = (question) => this.monitor.members.ask(question);

  access(signal: AbortSignal): ReturnType<RemoteCluster['access']> {
    if (this.link.stopping.signal.aborted) throw new ProblemError('Unavailable', 'corral console is stopping');
    // Each request of a scan's window may wait on it.
    setMaxListeners(0, signal);
    return { tree: this.#tree(signal), past: this.#past(signal), subscribe: (topic, path) => this.#feed(topic, path) };
  }

  #tree(signal: AbortSignal): TreeAccess {
    const [requests, { link }] = [this.#requests, this];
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
      search: (query) => this.#scans.search(query, signal),
      space: (query) => this.#scans.space(query, signal),
      live: (bytesMax) => writerTree(requests, link.chroot, bytesMax, signal),
    };
  }

  #past(signal: AbortSignal): HistoryAccess {
    const { link } = this;
    const live = (bytesMax: number) => writerTree(this.#requests, '', bytesMax, signal);
    let files: Files;
    let archive: Archive;
    return {
      archive: async () => {
        files = await this.#openHistory();
        const memoryMax = Math.min(files.archive.memoryMax, replayBytesMax);
        return (archive = observed({ ...files.archive, memoryMax }, () => signal.throwIfAborted()));
      },
      labels: () => files.labels,
      unheard: () => files.unheard,
      problemOf: (error) => (error instanceof SourceFailed ? new ProblemError('Unavailable', error.message) : error),
      ...(this.#history === undefined ? ownPolicy(link, () => archive) : showsAll),
      live,
      async checkEnsemble(plan, archive) {
        const task = { client: await link.client(), call: {} };
        await checkSameEnsemble(task, archive, plan.goal, plan.live).catch((error: unknown) =>
          Promise.reject(link.problemOf(error)),
        );
      },
    };
  }

  async #openHistory(): Promise<Files> {
    if (this.#history !== undefined)
      return this.#history().catch((error: unknown) => {
        throw new ProblemError('Conflict', `--data-dir: ${fileProblem(error) ?? (error as Error).message}`);
      });
    try {
      const files = await this.monitor.members.history(replayBytesMax);
      this.#hasHistory = Promise.resolve(true);
      return files;
    } catch (error) {
      this.#hasHistory = Promise.resolve(false);
      throw error;
    }
  }

  #feed(topic: TopicName, path: string): Feed<TopicName> | Promise<Feed<TopicName>> {
    if (topic === 'tree') return NodeFeed.open(this.link, path);
    if (topic === 'metrics') return this.monitor.feed();
    throw new ProblemError('Unimplemented', `the topic ${topic} needs a Corral server's own API`);
  }
}
