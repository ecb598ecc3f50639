// One unparsed setting from any source.

import { trim } from '@corral/protocol';

/**
 * The namespace of the key. `cfg`: zoo.cfg. `property`: a Java system property. `argument`: a -D argument of `corral
 * server`, which accepts both. `row`: a name in the settings table.
 */
export type Naming = 'cfg' | 'property' | 'argument' | 'row';

export interface RawEntry {
  readonly naming: Naming;
  /** A zoo.cfg key, a system property name, or a name in the settings table, according to `naming`. */
  readonly key: string;
  readonly value: string;
  /** Set if the value was trimmed: see `Readings`. */
  readonly exact?: string | undefined;
  /** The entry's source, for messages: `zoo.cfg:7`, `-Djute.maxbuffer`, `--client-port`, `ZOO_TICK_TIME`. */
  readonly where: string;
}

export interface Readings {
  /**
   * Also trimmed of Unicode's blanks. A number or a switch cannot contain one, and a data directory must stay where the
   * server has created it (java-paths.ts).
   */
  readonly value: string;
  /** Trimmed as ZooKeeper does. It counts for texts, lists and secrets. */
  readonly exact: string;
}

export const readingsOf = (written: string): Readings => ({ value: written.trim(), exact: trim(written) });
