// The nodes of an export that access rules have protected. They are listed in an x- key of the header, because every
// release ignores such a key, but rejects an unknown field of a node.

import { isRecord } from '../text/json.ts';
import { ExportError } from './error.ts';

const key = 'x-audiences';

export function audiencesHeader(nodes: readonly { path: string; audience?: string | undefined }[]): object {
  const paths = new Map<string, string[]>();
  for (const { path, audience } of nodes) {
    if (audience === undefined) continue;
    if (paths.has(audience)) paths.get(audience)!.push(path);
    else paths.set(audience, [path]);
  }
  return paths.size === 0 ? {} : { [key]: Object.fromEntries(paths) };
}

/** The audiences by path. */
export function audiencesIn({ [key]: listed = {} }: Record<string, unknown>): Map<string, string> {
  const isPaths = (paths: unknown): boolean => Array.isArray(paths) && paths.every((path) => typeof path === 'string');
  if (!isRecord(listed) || !Object.values(listed).every(isPaths))
    throw new ExportError(`each entry of "${key}" in the export must be a list of paths`);
  const entries = Object.entries(listed as Record<string, string[]>);
  return new Map(entries.flatMap(([audience, paths]) => paths.map((path) => [path, audience] as const)));
}
