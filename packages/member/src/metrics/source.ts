// The part of a server's status that the metric formats read.

import type { Config, ServerMode } from '@corral/config';
import type { DiskUsage } from '@corral/core';
import type { Security } from '@corral/security';
import type { BackupPositions } from '@corral/storage';
import type { Metrics } from './registry.ts';
import type { GaugeName, RoleGaugeName } from './table.ts';

/** Quotas summed per top-level path element. As in Apache, an absent limit adds -1. */
export interface QuotaUsage {
  readonly namespace: string;
  readonly countLimit: number;
  readonly bytesLimit: number;
  readonly count: number;
  readonly bytes: number;
}

/** The names of nodes that one caller may see. */
export interface Names {
  /** For a path of the present, or one that existed at `zxid`. */
  readonly seesName: (path: string, zxid?: number) => boolean;
  /** For a top-level node that may have been deleted since the server started. */
  readonly seesNamespace: (name: string) => boolean;
}

export interface MetricsSource {
  readonly metrics: Metrics;
  /** The latest measurement of the data directories. */
  readonly disk?: { readonly usage: DiskUsage; readonly backups: BackupPositions };
  readonly security: {
    daysLeft(): number | undefined;
    readonly contexts?: Security['contexts'];
    readonly clientCertificates?: { daysLeft(): number | undefined };
  };
  /** The current settings, including changes made at runtime. */
  readonly config: Config;
  /** Text after `Zookeeper version: `. Tools parse its first number, so it is a compatible release of ZooKeeper. */
  readonly version: string;
  mode(): ServerMode;
  serving(): { readonly serving: boolean };
  ensemble(): { readonly state: string; readonly phase: string } | undefined;
  gauges(): Readonly<Record<GaugeName, number>>;
  roleGauges(): Readonly<Partial<Record<RoleGaugeName, number>>>;
  /** The subtree that grew most, while the tree is near its limit. */
  readonly treeWarning?: {
    grown(): { readonly path: string; readonly bytes: number; readonly zxid: number } | undefined;
  };
  quotas(): readonly QuotaUsage[];
}
