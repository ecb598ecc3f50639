// One unparsed setting from any source.

/**
 * The namespace of the key. `cfg`: zoo.cfg. `property`: a Java system property. `argument`: a -D argument of `corral
 * server`, which accepts both. `row`: a name in the settings table.
 */
export type Naming = 'cfg' | 'property' | 'argument' | 'row';

export interface RawEntry {
  readonly naming: Naming;
  /** A key, a property name, or the name of a row. */
  readonly key: string;
  readonly value: string;
  /** For messages: `zoo.cfg:7`, `-Djute.maxbuffer`, `--client-port`, `ZOO_TICK_TIME`. */
  readonly where: string;
}
