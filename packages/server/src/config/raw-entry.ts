// One unparsed setting from any source.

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
  /** The entry's source, for messages: `zoo.cfg:7`, `-Djute.maxbuffer`, `--client-port`, `ZOO_TICK_TIME`. */
  readonly where: string;
}
