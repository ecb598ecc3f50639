// Maps the quotas to metrics per namespace.

import type { EngineView } from '@corral/core';
import { MetricSet } from './registry.ts';
import type { Metrics } from './registry.ts';
import type { QuotaUsage } from './source.ts';

export function quotaUsage({ state }: EngineView): QuotaUsage[] {
  const sums = new MetricSet(() => ({ countLimit: 0, bytesLimit: 0, count: 0, bytes: 0 }));
  for (const quota of state.quotas.all()) {
    if (quota.limits === undefined || quota.limits === 'malformed') continue;
    const { count, bytes, countHard, bytesHard } = quota.limits;
    const sum = sums.of(namespaceOf(quota.path));
    sum.countLimit += countHard > -1 ? countHard : count;
    sum.bytesLimit += bytesHard > -1 ? bytesHard : bytes;
    sum.count += quota.count;
    sum.bytes += quota.bytes;
  }
  return [...sums.entries()].map(([namespace, sum]) => ({ namespace, ...sum }));
}

export function copyQuotaRefusals({ state }: EngineView, metrics: Metrics): void {
  const refused = metrics.counterSet('quota_exceeded_error_per_namespace');
  refused.reset();
  for (const { path: limited, refusals } of state.quotas.all())
    if (refusals > 0) refused.of(namespaceOf(limited)).add(refusals);
}

/** The first element of a path. */
function namespaceOf(of: string): string {
  const end = of.indexOf('/', 1);
  return end < 0 ? of.slice(1) : of.slice(1, end);
}
