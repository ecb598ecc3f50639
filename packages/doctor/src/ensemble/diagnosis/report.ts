// Reads a server's responses to `mntr`, `vote` and `conf`. They come from the network, so nothing in them is trusted.

import { objectsIn, textOf } from '@corral/admin-client';
import type { Answer } from '@corral/admin-client';
import { comparedSettings } from '@corral/config';
import { EnsembleConfigError, parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig, SelfCheck } from '@corral/protocol';
import type { Report, Values } from './facts.ts';

export const readMetrics = (mntr: string): Values =>
  Object.fromEntries([...mntr.matchAll(/^zk_(\S+)\s+(\S+)/gm)].map(([, name, value]) => [name, Number(value)]));

/** For a console, whose user may not be allowed to see the names of top-level nodes. */
export function withoutNamespaces(reports: ReadonlyMap<string, Report>): Map<string, Report> {
  const general = (metrics: Values): Values =>
    Object.fromEntries(Object.entries(metrics).filter(([name]) => !name.includes('_per_namespace')));
  return new Map([...reports].map(([address, report]) => [address, { ...report, metrics: general(report.metrics) }]));
}

const lineMax = 1000;
const line = (value: unknown): string => (textOf(value) ?? '').replaceAll(/\p{Cc}/gu, ' ').slice(0, lineMax);
const lines = (value: unknown): string[] => (Array.isArray(value) ? value.map(line) : []);
const numberOf = (value: unknown): number => (typeof value === 'number' ? value : NaN);

function readConfig(text: unknown): EnsembleConfig | undefined {
  try {
    return typeof text === 'string' ? parseEnsembleConfig(text) : undefined;
  } catch (error) {
    if (error instanceof EnsembleConfigError) return undefined;
    throw error;
  }
}

function readSelfCheck(value: unknown): SelfCheck | undefined {
  const fields = objectsIn<keyof SelfCheck>([value]).at(0);
  if (fields === undefined) return undefined;
  const fsync = objectsIn<'last' | 'median'>([fields.fsync_ms]).at(0);
  const settings = Object.entries(objectsIn([fields.settings]).at(0) ?? {});
  return {
    time: numberOf(fields.time),
    settings: Object.fromEntries(settings.map(([key, text]) => [key, line(text)])),
    misspelled: objectsIn<'key' | 'meant'>(fields.misspelled).map((one) => ({
      key: line(one.key),
      meant: line(one.meant),
    })),
    edited: lines(fields.edited),
    tls_problems: lines(fields.tls_problems),
    access_failures: lines(fields.access_failures),
    is_admin_open: fields.is_admin_open === true,
    fsync_ms: { last: numberOf(fsync?.last) || 0, median: numberOf(fsync?.median) || 0 },
    latency_ms: typeof fields.latency_ms === 'number' ? fields.latency_ms : undefined,
    learners: objectsIn<'id' | 'queued_ms'>(fields.learners).map((one) => ({
      id: numberOf(one.id),
      queued_ms: numberOf(one.queued_ms),
    })),
    link_failures: objectsIn<keyof SelfCheck['link_failures'][number]>(fields.link_failures).map((one) => ({
      server: typeof one.server === 'number' ? one.server : null,
      peer: line(one.peer),
      port: line(one.port),
      reason: line(one.reason),
      age_ms: numberOf(one.age_ms),
    })),
  };
}

export interface Responses {
  readonly metrics: Values;
  readonly vote?: Answer<'vote'> | undefined;
  readonly conf?: string | undefined;
  /** The caller's clock before and after it asked for `vote`. */
  readonly asked: readonly [from: number, to: number];
}

export function reportOf({ metrics, vote, conf = '', asked: [from, to] }: Responses): Report {
  const selfCheck = readSelfCheck(vote?.self_check);
  const [head, membership] = conf.split(/^membership: *$/m) as [string, string?];
  const inConf = Object.fromEntries([...head.matchAll(/^(\w+)=(\d+)$/gm)].map(([, key, value]) => [key, value]));
  const flag = (name: 'reconfig_enabled' | 'can_store_config'): boolean | undefined => {
    const said = vote?.[name];
    return typeof said === 'boolean' ? said : Object.hasOwn(metrics, name) ? metrics[name] === 1 : undefined;
  };
  const reported = {
    ...inConf,
    reconfigEnabled: flag('reconfig_enabled')?.toString(),
    ...selfCheck?.settings,
  } as Report['settings'];
  const id = typeof vote?.server_id === 'number' ? vote.server_id : membership && Number(inConf['serverId']);
  return {
    metrics,
    vote,
    id: typeof id === 'number' && id >= 0 ? id : undefined,
    startId: line(vote?.start_id) || undefined,
    historyId: line(vote?.history_id) || undefined,
    config: readConfig(Array.isArray(vote?.configs) ? vote.configs[0] : membership),
    settings: Object.fromEntries(comparedSettings.map((key) => [key, reported[key]])),
    canStoreConfig: flag('can_store_config'),
    obstacles: objectsIn<'reason' | 'repair'>(vote?.obstacles).map((one) => ({
      reason: line(one.reason),
      repair: line(one.repair),
    })),
    selfCheck,
    aheadMs:
      selfCheck !== undefined && Number.isFinite(selfCheck.time)
        ? [selfCheck.time - to, selfCheck.time - from]
        : undefined,
  };
}
