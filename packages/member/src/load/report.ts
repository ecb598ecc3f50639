// Groups a server's load samples by client and by path, for one caller.

import { addRates, loadOf, noRates, rankedBy } from '@corral/api';
import type { LoadMeasure, LoadPlace, LoadRates, LoadView } from '@corral/api';
import { formatSessionId, parentPath } from '@corral/protocol';
import type { ClientLabel, SessionId } from '@corral/protocol';
import type { Pace, Steps } from '../scans.ts';
import type { Growth } from './growth.ts';
import { loadWindowMs } from './load-meter.ts';
import type { LoadSample } from './load-meter.ts';

export interface ReportParts {
  readonly by: LoadMeasure;
  readonly limit: number;
  readonly server: number;
  readonly pace: Pick<Pace, 'isDue'>;
  readonly seesName: (path: string, zxid: number) => boolean;
  readonly labelOf: (session: SessionId) => ClientLabel | undefined;
}

interface Group {
  readonly samples: LoadSample[];
  readonly rates: LoadRates;
  zxid: number;
}

const depthMax = 16;
/** Siblings are merged from the first that has less than this share of itself and all lighter ones together. */
const shareMin = 0.05;
const unitsPerSample = 20;
const unitsPerAccessCheck = 500;
const noPlace: LoadPlace = { path: null, below: false };

/** Groups samples, the heaviest group first. */
function* grouped<K>(
  samples: readonly LoadSample[],
  keyOf: (sample: LoadSample) => K,
  { by, pace }: ReportParts,
): Steps<[K, Group][]> {
  const groups = new Map<K, Group>();
  for (const sample of samples) {
    const key = keyOf(sample);
    let group = groups.get(key);
    if (group === undefined) groups.set(key, (group = { samples: [], rates: noRates(), zxid: Infinity }));
    group.samples.push(sample);
    group.rates[sample.kind] += (sample.weight * 1000) / loadWindowMs;
    group.rates.bytes += (sample.weight * sample.bytes * 1000) / loadWindowMs;
    group.zxid = Math.min(group.zxid, sample.zxid);
    if (pace.isDue(unitsPerSample)) yield;
  }
  return [...groups].sort(([, a], [, b]) => loadOf(b.rates, by) - loadOf(a.rates, by));
}

/** The child of `parent` that leads to the sample's path, or `parent` itself. Undefined if that name is incomplete. */
function nextOnPath({ path, isTruncated }: LoadSample, parent: string): string | undefined {
  const end = path!.indexOf('/', parent.length + 1);
  return end >= 0 ? path!.slice(0, end) : isTruncated ? undefined : path!;
}

/** Gives each sample a row: its path or, if that is hidden or one of many light siblings, the rest of a subtree. */
function* placesOf(samples: readonly LoadSample[], parts: ReportParts): Steps<Map<LoadSample, LoadPlace>> {
  const places = new Map<LoadSample, LoadPlace>();
  const queue = [{ parent: '/', depth: 0, within: samples.filter(({ path }) => path?.startsWith('/')) }];
  for (const { parent, depth, within } of queue) {
    const [own, rest] = [false, true].map((below) => ({ path: parent, below }));
    const children = yield* grouped(within, (sample) => nextOnPath(sample, parent), parts);
    let remaining = children.reduce((sum, [, { rates }]) => sum + loadOf(rates, parts.by), 0);
    for (const [path, group] of children) {
      const load = loadOf(group.rates, parts.by);
      const isHeavy = load > 0 && load >= shareMin * remaining;
      if (isHeavy) remaining -= load;
      if (isHeavy && path !== undefined && path !== parent && depth < depthMax && parts.seesName(path, group.zxid))
        queue.push({ parent: path, depth: depth + 1, within: group.samples });
      else for (const sample of group.samples) places.set(sample, path === parent ? own : rest);
      if (parts.pace.isDue(isHeavy ? unitsPerAccessCheck : unitsPerSample)) yield;
    }
  }
  return places;
}

export function* trafficOf(
  samples: readonly LoadSample[],
  parts: ReportParts,
): Steps<Pick<LoadView, 'total' | 'clients' | 'paths'>> {
  const { by, limit, server } = parts;
  const places = yield* placesOf(samples, parts);
  const placeOf = (sample: LoadSample): LoadPlace => places.get(sample) ?? noPlace;
  const sessionOf = ({ session }: LoadSample): SessionId => session;
  const named = (id: SessionId) => ({ session: formatSessionId(id), client: parts.labelOf(id) ?? null });
  const clients: LoadView['clients'] = [];
  const bySession = yield* grouped(samples, sessionOf, parts);
  for (const [id, group] of bySession.slice(0, limit)) {
    const [[place, { rates }]] = yield* grouped(group.samples, placeOf, parts);
    clients.push({ ...named(id), server, ...rounded(group.rates), top: { ...place, ...rounded(rates) } });
  }
  const paths: LoadView['paths'] = [];
  for (const [place, group] of (yield* grouped(samples, placeOf, parts)).slice(0, limit)) {
    const [[id, { rates }]] = yield* grouped(group.samples, sessionOf, parts);
    paths.push({ ...place, ...rounded(group.rates), top: { ...named(id), ...rounded(rates) } });
  }
  const total = bySession.reduce((sum, [, { rates }]) => addRates(sum, rates), noRates());
  return { total, clients: rankedBy(by, clients), paths: rankedBy(by, paths) };
}

const rounded = (rates: LoadRates): LoadRates => addRates(noRates(), rates);

/** The subtrees that grew most. One is omitted if a single visible child accounts for all of its change. */
export function* growthOf(growth: Growth, { by, limit, pace, seesName }: ReportParts): Steps<LoadView['growth']> {
  const { subtrees: all, ...window } = growth.recent();
  const visible = new Map<string, LoadView['growth']['subtrees'][number]>();
  for (const { zxid, ...subtree } of all) {
    if (subtree.path === '/' || seesName(subtree.path, zxid)) visible.set(subtree.path, subtree);
    if (pace.isDue(unitsPerAccessCheck)) yield;
  }
  const shown = new Set(visible.values());
  for (const { path, nodes, bytes } of visible.values()) {
    const parent = path === '/' ? undefined : visible.get(parentPath(path));
    if (parent?.nodes === nodes && parent.bytes === bytes) shown.delete(parent);
    if (pace.isDue(unitsPerSample)) yield;
  }
  const subtrees = [...shown].sort((a, b) => (by === 'bytes' ? 0 : b.nodes - a.nodes) || b.bytes - a.bytes);
  return { ...window, subtrees: subtrees.slice(0, limit) };
}
