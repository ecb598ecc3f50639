// The columns of the settings table, and helpers to write its rows. The rows themselves: settings.ts.
//
// A schema library would only validate: sources, precedence and the reference would still be our code.

import type { Kind } from './value-types.ts';

/**
 * The source of a setting. `cfg`: a key of zoo.cfg. `property`: the system property `zookeeper.<key>`, written without
 * the prefix in zoo.cfg. `plain`: an unprefixed system property, which zoo.cfg cannot set. `start`: a Corral flag or
 * environment variable.
 */
export type Origin = 'cfg' | 'property' | 'plain' | 'start';

/**
 * `honored`: in effect. `ensemble`: in effect only on an ensemble member. `later`: validated but unsupported; setting
 * it logs a warning. `refused`: unsupported and relevant to security; setting it fails startup.
 */
export type Status = 'honored' | 'ensemble' | 'later' | 'refused';

export interface Setting<T> {
  readonly key: string;
  readonly kind: Kind<Exclude<T, undefined>>;
  readonly fallback: T;
  readonly from: Origin;
  readonly status: Status;
  readonly meaning: string;
  /** Describes a default that is derived from other settings. */
  readonly fallbackText?: string;
  /** Command-line flag, with its leading dashes. */
  readonly flag?: string;
  /** Variable of the official Docker image; read only where no configuration file is given. */
  readonly image?: string;
  /** Environment variable that sets the value, with or without a configuration file. */
  readonly env?: string;
  /** Full name of another system property for this setting. */
  readonly alias?: string;
  /** For an unsupported setting: the reason, or the alternative. */
  readonly remark?: string;
  /** If true, every key of the form `key.<suffix>` is accepted too, and their values form a list. */
  readonly isFamily?: boolean;
  /** True if the setting can be changed without a restart; see live.ts. */
  readonly isHot?: boolean;
}

export interface Extras {
  readonly fallbackText?: string;
  readonly flag?: string;
  readonly image?: string;
  readonly env?: string;
  readonly alias?: string;
}

type Builder = <T, F extends T | undefined>(
  key: string,
  kind: Kind<T>,
  fallback: F,
  meaning: string,
  extras?: Extras,
) => Setting<T | F>;

const builder =
  (from: Origin): Builder =>
  <T, F extends T | undefined>(key: string, kind: Kind<T>, fallback: F, meaning: string, extras: Extras = {}) => ({
    key,
    // The cast is safe: a parsed value is never undefined, which the compiler cannot infer from T and F.
    kind: kind as Kind<Exclude<T | F, undefined>>,
    fallback,
    from,
    status: 'honored',
    meaning,
    ...extras,
  });

export const cfg = builder('cfg');
export const property = builder('property');
export const plain = builder('plain');
export const start = builder('start');

export const ensemble = <T>(setting: Setting<T>): Setting<T> => ({ ...setting, status: 'ensemble' });
export const hot = <T>(setting: Setting<T>): Setting<T> => ({ ...setting, isHot: true });
export const family = (setting: Setting<readonly string[]>): Setting<readonly string[]> => ({
  ...setting,
  isFamily: true,
});
export const later = <T>(setting: Setting<T>, remark?: string): Setting<T> => withStatus(setting, 'later', remark);
export const refused = <T>(setting: Setting<T>, remark?: string): Setting<T> => withStatus(setting, 'refused', remark);

function withStatus<T>(setting: Setting<T>, status: Status, remark: string | undefined): Setting<T> {
  return { ...setting, status, ...(remark === undefined ? {} : { remark }) };
}

/** An Apache key that is accepted without effect, with a warning. */
export interface IgnoredKey {
  readonly key: string;
  readonly from: Origin;
  readonly reason: string;
  /** Returns true if the value requests a security feature. Startup then fails instead of ignoring the key. */
  readonly asksForSecurity?: (value: string) => boolean;
}
