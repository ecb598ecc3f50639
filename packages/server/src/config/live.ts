// The settings of a running server: the configuration that it started with, and the changes that an operator has made to
// its hot rows since. This is the only owner of that state. A part of the server reads `config` when it needs a value, or
// follows the settings that it keeps a copy of.

import type { AdminSetting, AdminSettingChange } from '@corral/protocol';
import { quote } from './draft.ts';
import { ConfigError, changeConfig } from './load.ts';
import type { Config, LoadedConfig } from './load.ts';
import { byKey, nearestKey } from './names.ts';
import type { Setting } from './setting.ts';
import { chapters, settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import { fallbackOf, valueText } from './format-value.ts';

export interface ChangedSettings {
  /** One for each setting that was named, also if it had that value already. */
  readonly changes: readonly AdminSettingChange[];
  /** Values that were corrected, as a start would correct them, and values that have no effect for now. */
  readonly notices: readonly string[];
}

type Follower = (config: Config, changes: readonly AdminSettingChange[]) => void;

/** Hot settings that do nothing while another one is off: their keys, that one, and its value for off. */
const switches: readonly (readonly [keys: RegExp, by: SettingName, off: unknown])[] = [
  [/^otel\./, 'otelEndpoint', undefined],
  [/^autopurge\./, 'purgeIntervalHours', 0],
  [/^largeRequest/, 'largeRequestThreshold', -1],
  [/^connection_throttle_/, 'connectionTokens', 0],
  [/^connection_throttle_.*weight/, 'connectionWeighted', false],
  [/^connection_throttle_(drop|decrease)/, 'connectionFreezeMs', -1],
];

const idleNotices = (name: SettingName, config: Config): string[] =>
  switches
    .filter(([keys, by, off]) => by !== name && keys.test(settings[name].key) && config[by] === off)
    .map(([, by]) => `${settings[name].key} has no effect until ${settings[by].key} switches it on`);

export class LiveSettings {
  /** The values in force: frozen, and replaced as a whole by a change. */
  config: Config;
  readonly #started: Pick<LoadedConfig, 'config' | 'sources'>;
  readonly #followers: { readonly names: readonly SettingName[] | 'all'; readonly apply: Follower }[] = [];

  constructor(started: Pick<LoadedConfig, 'config' | 'sources'>) {
    this.config = started.config;
    this.#started = started;
  }

  /** Calls `apply` after every change that names one of these settings. */
  follow(names: readonly SettingName[] | 'all', apply: Follower): void {
    this.#followers.push({ names, apply });
  }

  /**
   * Changes hot settings, given as in a file: text by key. Either all of them change or none does.
   *
   * @throws ConfigError with one problem for each key that is unknown, needs a restart or has a wrong value.
   */
  change(values: Readonly<Record<string, string>>): ChangedSettings {
    const problems = Object.keys(values).flatMap((key) => refusalOf(key) ?? []);
    if (Object.keys(values).length === 0) problems.push('no setting is named: expected key=value');
    if (problems.length > 0) throw new ConfigError(problems);
    const texts = new Map(Object.entries(values).map(([key, text]) => [byKey.get(key)!, text.trim()]));
    const { config, notices } = changeConfig(this.config, texts, 'new value');
    const changes = [...texts.keys()].map((name) => {
      const row: Setting<unknown> = settings[name];
      const value = textOf(row, config[name]);
      const keep = value === null ? `take ${row.key} out of the configuration` : keepText(row, value);
      return { key: row.key, before: textOf(row, this.config[name]), value, keep };
    });
    this.config = config;
    for (const { names, apply } of this.#followers)
      if (names === 'all' || names.some((name) => texts.has(name))) apply(config, changes);
    return { changes, notices: [...notices, ...[...texts.keys()].flatMap((name) => idleNotices(name, config))] };
  }

  /** Every row of the table, in the order of the reference. Secrets are masked. */
  list(): AdminSetting[] {
    const { config: started, sources } = this.#started;
    return Object.entries(chapters).flatMap(([chapter, rows]) =>
      (Object.entries(rows) as [SettingName, Setting<unknown>][]).map(([name, row]) => ({
        key: row.key,
        value: textOf(row, this.config[name]),
        started: textOf(row, started[name]),
        source: sources[name],
        default: fallbackOf(row),
        hot: row.isHot === true,
        chapter,
        expects: row.kind.expects,
        meaning: row.meaning,
      })),
    );
  }
}

/** Changes in one line, for the log and the audit log. */
export const changesText = (changes: readonly AdminSettingChange[]): string =>
  changes.map(({ key, before, value }) => `${key}: ${before ?? 'unset'} -> ${value ?? 'unset'}`).join(', ');

const textOf = (row: Setting<unknown>, value: unknown): string | null =>
  value === undefined ? null : valueText(row, value);

/** The value is never part of the message: it may be a secret under a mistyped key. */
function refusalOf(key: string): string | undefined {
  const name = byKey.get(key);
  if (name === undefined) {
    const nearest = nearestKey(key);
    return `${quote(key)}: unknown setting${nearest === undefined ? '' : `; did you mean ${nearest}?`}`;
  }
  const row: Setting<unknown> = settings[name];
  if (row.isHot === true) return undefined;
  if (row.status === 'later' || row.status === 'refused') return `${key}: has no effect in this version`;
  return `${key}: needs a restart; ${keepText(row, 'VALUE')}`;
}

/** How a value gets into the next start. */
function keepText({ key, from, flag }: Setting<unknown>, value: string): string {
  if (from === 'start') return `start the server with ${flag ?? key} ${value}`;
  return from === 'plain'
    ? `start the server with -D${key}=${value}`
    : `write ${key}=${value} into the configuration file`;
}
