// Metrics of the process, the machine and its disks. Only `/metrics` has them, with the names that Prometheus libraries
// for Node use; `mntr` and `/commands/monitor` keep to ZooKeeper's list. Names and meanings: table.ts.

import { performance } from 'node:perf_hooks';
import type { DiskUsage } from '@corral/core';
import { corralVersion } from '@corral/platform';
import { processGauges } from './process-gauges.ts';
import type { ProcessMetricName } from './table.ts';

export interface ProcessSample {
  readonly name: ProcessMetricName;
  readonly labels: readonly (readonly [string, string])[];
  readonly value: number;
}

export function processSamples(disk: DiskUsage | undefined): ProcessSample[] {
  const memory = process.memoryUsage();
  const cpu = process.cpuUsage();
  const files = processGauges();
  const values: Record<Exclude<ProcessMetricName, DiskMetricName | 'corral_build_info'>, number> = {
    event_loop_active_seconds_total: performance.eventLoopUtilization().active / 1000,
    process_cpu_seconds_total: (cpu.user + cpu.system) / 1e6,
    process_start_time_seconds: Date.now() / 1000 - process.uptime(),
    process_resident_memory_bytes: memory.rss,
    process_open_fds: files.open_file_descriptor_count,
    process_max_fds: files.max_file_descriptor_count,
    nodejs_heap_size_total_bytes: memory.heapTotal,
    nodejs_heap_size_used_bytes: memory.heapUsed,
    nodejs_external_memory_bytes: memory.external,
  };
  const build = [
    ['version', corralVersion],
    ['node', process.version],
  ] as const;
  return [
    { name: 'corral_build_info', labels: build, value: 1 },
    ...Object.entries(values).map(([name, value]) => ({ name: name as ProcessMetricName, labels: [], value })),
    ...(disk === undefined ? [] : diskSamples(disk)),
  ];
}

type DiskMetricName = 'corral_disk_free_bytes' | 'corral_disk_size_bytes';

/** Reports both directories even if they share a disk, so alerts work with either layout. */
function diskSamples({ snapVolume, logVolume = snapVolume }: DiskUsage): ProcessSample[] {
  const disks = Object.entries({ dataDir: snapVolume, dataLogDir: logVolume })
    .filter(([, { bytes }]) => Number.isFinite(bytes))
    .map(([name, { bytes, freeBytes }]) => ({ labels: [['directory', name]] as const, free: freeBytes, size: bytes }));
  return [
    ...disks.map(({ labels, free }) => ({ name: 'corral_disk_free_bytes' as const, labels, value: free })),
    ...disks.map(({ labels, size }) => ({ name: 'corral_disk_size_bytes' as const, labels, value: size })),
  ];
}
