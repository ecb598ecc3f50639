// Finds service registries, and reads their instances.

import type { Child } from '@corral/api';
import { baseName, childPath, parentPath } from '@corral/protocol';
import { decodeRegistration } from '@corral/recipes/registration';
import { api } from '../api/client.ts';
import { nullOn } from '../api/nodes.ts';
import { find, mayExist } from '../api/find.ts';
import { bytesOf } from '../tree/formats.ts';

/** The default roots: of Spring Cloud and Dubbo's applications, and of Dubbo's interfaces. */
export const roots = ['/services', '/dubbo'] as const;
const dubboFolders = new Set(['config', 'mapping', 'metadata']);
const providersPattern = String.raw`(/dubbo/|\.)[^/]+/providers$`;

/** The name of the service whose instances are the children of `path`. */
export const serviceName = (path: string): string =>
  baseName(new RegExp(providersPattern).test(path) ? parentPath(path) : path);

async function namesIn(path: string, signal: AbortSignal): Promise<string[]> {
  const names: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await nullOn(api('GET /tree', { query: { path, cursor, limit: 1000 } }, signal), 'NoNode');
    names.push(...(page?.children ?? []).map(({ name }) => name));
    cursor = page?.next ?? undefined;
  } while (cursor !== undefined);
  return names;
}

/** The services below a default root, including those without instances. */
export async function listServices(root: (typeof roots)[number], signal: AbortSignal): Promise<string[]> {
  const names = (await mayExist(root, signal)) ? await namesIn(root, signal) : [];
  if (root === '/services') return names.map((name) => childPath(root, name));
  return names.filter((name) => !dubboFolders.has(name)).map((name) => `${root}/${name}/providers`);
}

/** The services anywhere below `path`. */
export async function searchServices(path: string, enoughNodes: number, signal: AbortSignal) {
  const records = await find({ path, contains: '"registrationTimeUTC"' }, signal, enoughNodes);
  const providers = await find({ path, regex: providersPattern }, signal, enoughNodes);
  return {
    paths: [
      ...records.matches.map((one) => parentPath(one.path)),
      ...providers.matches.map((one) => one.path).filter((one) => baseName(one) === 'providers'),
    ],
    isPartial: (records.next ?? providers.next) !== undefined,
    closed: records.closed,
  };
}

export interface Registration extends Child {
  readonly path: string;
  /** Null if the node is unreadable, or in no known format. */
  readonly instance: ReturnType<typeof decodeRegistration>;
}

export async function readInstances(service: string, cursor: string | undefined, signal: AbortSignal) {
  const query = { path: service, cursor, limit: cursor === undefined ? 10 : 100, include: 'data' } as const;
  const page = await nullOn(api('GET /tree', { query }, signal), 'NoNode');
  const items: Registration[] = [];
  for (const child of page?.children ?? []) {
    const path = childPath(service, child.name);
    const content = child.content?.truncated
      ? await nullOn(api('GET /node', { query: { path } }, signal), 'NoNode', 'NoAuth')
      : child.content;
    const data = content ? bytesOf(content) : new Uint8Array(0);
    items.push({ ...child, path, instance: decodeRegistration(child.name, data, new Date(child.stat?.ctime ?? 0)) });
  }
  return { items, next: page?.next, total: page?.total };
}
