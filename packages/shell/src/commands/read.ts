// Commands that read nodes: get, ls, stat, getAcl, getAllChildrenNumber, getEphemerals, sync, whoami, version.

import { preOrder } from '@corral/client/core';
import type { CallOptions, Stat } from '@corral/client/core';
import { childPath } from '@corral/protocol';
import { textOf, toBase64, utf8 } from '../text/bytes.ts';
import { checkedPath, deprecated } from './command.ts';
import type { Call, ShellCommand } from './command.ts';
import { ShellError, errorLine } from '../text/shell-error.ts';
import { aclLines, hexDump, statLines } from '../text/formats.ts';
import { ifThere } from '../session/if-there.ts';
import type { ShellClient } from '../session/link.ts';
import { sortedNames } from '../text/sorted-names.ts';

/** Parses the path and watch flag from `[-w] path`, or from the deprecated form `path watch`. */
function watchedPath(call: Call, name: string, now: string): { path: string; watch: boolean } {
  const [path, ...more] = call.given.words;
  if (more.length > 0) deprecated(call, name, 'path [watch]', now);
  return { path: checkedPath(path), watch: call.given.has('w') || more.length > 0 };
}

const watchOption = (call: Call, watch: boolean) => (watch ? { watch: call.link.listener } : {});

const printStat = (call: Call, stat: Stat): void => statLines(stat).forEach((line) => call.out(line));

/** Formats data as zkCli does, with `null` for a node without data. */
function shown(call: Call, data: Uint8Array, hasData: boolean): string {
  const bytes = hasData ? data : utf8('null');
  if (call.given.has('x')) return hexDump(bytes);
  if (call.given.has('b')) return toBase64(bytes);
  return textOf(bytes);
}

export const get: ShellCommand = {
  name: 'get',
  usage: '[-s] [-w] [-b] [-x] path',
  options: { s: 'flag', w: 'flag', b: 'flag', x: 'flag' },
  words: 1,
  help: [
    ' -b   Output data in base64 format',
    ' -s   Print znode stats additionally',
    ' -w   Watch for changes on the znode',
    ' -x   Output data in hexdump format',
  ],
  async run(call) {
    const { path, watch } = watchedPath(call, 'get', '[-s] [-w] path');
    const { data, hasData, stat } = await call.link.call(path, (client, options) =>
      client.get(path, { ...options, ...watchOption(call, watch) }),
    );
    if (watch) call.link.watches.add(path, 'data');
    call.data(utf8(`${shown(call, data, hasData)}\n`));
    if (call.given.has('s')) printStat(call, stat);
  },
};

export const stat: ShellCommand = {
  name: 'stat',
  usage: '[-w] path',
  options: { w: 'flag' },
  words: 1,
  async run(call) {
    const { path, watch } = watchedPath(call, 'stat', '[-w] path');
    const found = await call.link.call(path, (client, options) =>
      client.exists(path, { ...options, ...watchOption(call, watch) }),
    );
    if (watch) call.link.watches.add(path, 'data');
    if (found === null) throw new ShellError(errorLine('NoNode', path));
    printStat(call, found);
  },
};

export const ls: ShellCommand = {
  name: 'ls',
  usage: '[-s] [-w] [-R] path',
  options: { s: 'flag', w: 'flag', R: 'flag' },
  words: 1,
  async run(call) {
    const { path, watch } = watchedPath(call, 'ls', '[-w] path');
    if (call.given.has('R')) return call.link.call(path, (client, options) => listBelow(call, client, path, options));
    const found = await call.link.call(path, (client, options) =>
      client.children(path, { ...options, ...watchOption(call, watch) }),
    );
    if (watch) call.link.watches.add(path, 'children');
    call.out(`[${(await sortedNames(found.children)).join(', ')}]`);
    if (call.given.has('s')) printStat(call, found.stat);
  },
};

/** Prints in zkCli's order: all children of a node, then the subtree of each. Nodes deleted meanwhile are skipped. */
async function listBelow(call: Call, client: ShellClient, top: string, options: CallOptions): Promise<void> {
  const list = async (path: string) => ({ path, below: await childPaths(client, path, path === top, options) });
  const first = await list(top);
  call.out(top);
  for await (const { below } of preOrder(
    first,
    (node) => node.below,
    (_, child) => list(child),
  ))
    for (const child of below) call.out(child);
}

/** Sorted by name. A node below the top of a walk may have been deleted meanwhile. */
export async function childPaths(
  client: ShellClient,
  path: string,
  isTop: boolean,
  options: CallOptions,
): Promise<string[]> {
  const listed = client.children(path, options);
  const names = await sortedNames((await (isTop ? listed : ifThere(listed)))?.children ?? []);
  return names.map((name) => childPath(path, name));
}

export const getAcl: ShellCommand = {
  name: 'getAcl',
  usage: '[-s] path',
  options: { s: 'flag' },
  words: 1,
  async run(call) {
    const path = checkedPath(call.given.words[0]);
    const found = await call.link.call(path, (client, options) => client.getAcl(path, options));
    for (const line of aclLines(found.acl)) call.out(line);
    if (call.given.has('s')) printStat(call, found.stat);
  },
};

export const getAllChildrenNumber: ShellCommand = {
  name: 'getAllChildrenNumber',
  usage: 'path',
  options: {},
  words: 1,
  async run(call) {
    const path = checkedPath(call.given.words[0]);
    call.out(String(await call.link.call(path, (client, options) => client.countDescendants(path, options))));
  },
};

export const getEphemerals: ShellCommand = {
  name: 'getEphemerals',
  usage: 'path',
  options: {},
  async run(call) {
    const path = checkedPath(call.given.words[0] ?? '/');
    const found = await call.link.call(path, (client, options) => client.ephemerals(path, options));
    call.out(`[${found.toSorted().join(', ')}]`);
  },
};

export const sync: ShellCommand = {
  name: 'sync',
  usage: 'path',
  options: {},
  words: 1,
  async run(call) {
    const path = checkedPath(call.given.words[0]);
    await call.link.call(path, (client, options) => client.sync(path, options));
    call.out('Sync is OK');
  },
};

export const whoami: ShellCommand = {
  name: 'whoami',
  usage: '',
  raw: true,
  async run(call) {
    const identities = await call.link.call(null, (client, options) => client.whoAmI(options));
    call.out('Auth scheme: User');
    for (const { scheme, user } of identities) call.out(`${scheme}: ${user}`);
  },
};

export const versionCommand: ShellCommand = {
  name: 'version',
  usage: '',
  options: {},
  run(call) {
    if (call.given.words.length > 0) throw new ShellError(call.usage);
    call.out(`Corral CLI version: ${call.version}`);
  },
};
