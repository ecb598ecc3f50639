// Defaults and metric names that differ between Corral and ZooKeeper.

import { isAtLeast } from './versions.ts';

interface OtherDefault {
  readonly key: string;
  readonly text: string;
  /** The first release of ZooKeeper that differs, if earlier ones agree with Corral. */
  readonly since?: string;
  /** ZooKeeper's default from that release on, if members are compared by this setting. */
  readonly value?: string;
}

const otherDefaults: readonly OtherDefault[] = [
  {
    key: 'autopurge.purgeInterval',
    text: "Corral deletes its own snapshots and logs after a day, and keeps ZooKeeper's; 0 keeps all",
  },
  {
    key: '4lw.commands.whitelist',
    text: 'Corral allows the read-only four-letter words that reveal no client; ZooKeeper only srvr',
  },
  {
    key: 'admin.enableServer',
    text: 'Corral starts its AdminServer, by default on port 8080; ZooKeeper 3.10 does not',
    since: '3.10',
  },
  {
    key: 'admin.serverAddress',
    text: 'the AdminServer of Corral listens on 127.0.0.1; that of ZooKeeper on all addresses',
  },
  {
    key: 'session.passwords',
    text:
      'sessions that begin once every server runs Corral expire at a ZooKeeper; the value apache prevents that, ' +
      'but keeps the passwords guessable',
  },
  {
    key: 'znode.container.maxNeverUsedIntervalMs',
    text:
      'Corral keeps a container that never had a child; ZooKeeper 3.10 deletes it after 5 minutes. ' +
      'For the same, give every member -Dznode.container.maxNeverUsedIntervalMs=300000',
    since: '3.10',
    value: '300000',
  },
  {
    key: 'multiRead.maxOps',
    text:
      'ZooKeeper refuses a multiRead of over 1,000 reads from 3.9.7 on; ' +
      'Corral ignores this key, and limits only the size of the reply',
    since: '3.9.7',
  },
  {
    key: 'fips-mode',
    text: 'ZooKeeper refuses SASL logins by password from 3.9.6 on; Corral admits the users of its JAAS file',
    since: '3.9.6',
  },
];

const differsIn = (version: string | null, { since }: OtherDefault): boolean =>
  since === undefined || isAtLeast(version, since);

/**
 * Describes the settings whose default differs between Corral and this version of ZooKeeper, except the keys in `set`.
 * Without a version, only those that differ in all.
 */
export const changedDefaults = (set: ReadonlySet<string>, version: string | null = null): string[] =>
  otherDefaults
    .filter((one) => !set.has(one.key) && differsIn(version, one))
    .map(({ key, text }) => `unless ${key} is set, ${text}`);

/** The default in this version of ZooKeeper, if an earlier one had Corral's. */
export const laterDefault = (key: string, version: string | null): string | undefined =>
  otherDefaults.find((one) => one.key === key && differsIn(version, one))?.value;

/** Corral has the names of 3.9. No server reports its metrics provider, so the texts name the one that they concern. */
const namesOf310: readonly string[] = [
  "ZooKeeper 3.10's Prometheus provider ends counters in _total, as in commit_count_total; Corral has commit_count, so alerts " +
    "on the former go silent. Add the rules of Corral's deploy/monitoring/zookeeper-3.10-names.yml to their scrape job",
  'that provider has the quantile 0.95 where Corral has 0.9',
  'op_count_get_acl and op_count_set_acl are op_count_get_a_c_l and op_count_set_a_c_l',
  'op_count_create, op_count_delete, op_count_get_children and op_count_set_watches leave out the variants of these ' +
    'requests, which have their own counters, such as op_count_create2',
];

/** Describes the metrics of this version of ZooKeeper that Corral has under other names. */
export const changedMetrics = (version: string | null): readonly string[] =>
  isAtLeast(version, '3.10') ? namesOf310 : [];
