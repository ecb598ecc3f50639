// The single owner of a running server's settings: the startup configuration plus hot changes. Components either read
// `config` on each use or subscribe to changes.

import type { AdminSetting, AdminSettingChange } from '@corral/protocol';
import { trim } from '@corral/protocol';
import { quote } from './draft.ts';
import { ConfigError, changeConfig } from './load.ts';
import type { Config, LoadedConfig } from './load.ts';
import { byKey, nearestKey } from './names.ts';
import type { Setting } from './setting.ts';
import { chapters, settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import { fallbackOf, valueText } from './format-value.ts';

export interface ChangedSettings {
  /** One entry per requested setting, even if its value did not change. */
  readonly changes: readonly AdminSettingChange[];
  /** Warnings about values that were adjusted, or that currently have no effect. */
  readonly notices: readonly string[];
}

export const retainHoursDefault = 24;
const retainHoursLine = ` and history.retainHours=${retainHoursDefault}`;

type Subscriber = (config: Config, changes: readonly AdminSettingChange[]) => void;

/** Live-changeable settings (`keys`) that have no effect while the setting `by` has the value `off`. */
const switches: readonly (readonly [keys: RegExp, by: SettingName, off: unknown])[] = [
  [/^otel\./, 'otelEndpoint', undefined],
  [/^(autopurge|history)\./, 'purgeIntervalHours', 0],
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
  /** The current values. Frozen; each change replaces the object. */
  config: Config;
  readonly #started: Pick<LoadedConfig, 'config' | 'sources'>;
  readonly #subscribers: { readonly names: readonly SettingName[] | 'all'; readonly apply: Subscriber }[] = [];
  readonly #changed = new Set<SettingName>();

  constructor(started: Pick<LoadedConfig, 'config' | 'sources'>) {
    this.config = started.config;
    this.#started = started;
  }

  /** True if the configuration or a later change has set this setting, even to its default. */
  isGiven(name: SettingName): boolean {
    return this.isGivenAtStart(name) || this.#changed.has(name);
  }

  isGivenAtStart(name: SettingName): boolean {
    return this.#started.sources[name] !== 'default';
  }

  /** True if the server has started with an `autopurge` setting, which then means what it means to ZooKeeper. */
  get hasAutopurgeLines(): boolean {
    return this.isGivenAtStart('purgeIntervalHours') || this.isGivenAtStart('snapRetainCount');
  }

  get startConfig(): Config {
    return this.#started.config;
  }

  /** Calls `apply` after every change that names one of these settings. */
  follow(names: readonly SettingName[] | 'all', apply: Subscriber): void {
    this.#subscribers.push({ names, apply });
  }

  /**
   * Changes hot settings, given as in a file: text by key. Either all of them change or none does.
   *
   * @throws ConfigError with one problem for each key that is unknown, needs a restart or has a wrong value.
   */
  change(values: Readonly<Record<string, string>>): ChangedSettings {
    const problems = Object.keys(values).flatMap((key) => refusalOf(key) ?? []);
    if (Object.keys(values).length === 0) problems.push('no setting was given: expected key=value');
    if (problems.length > 0) throw new ConfigError(problems);
    const texts = new Map(Object.entries(values).map(([key, text]) => [byKey.get(key)!, trim(text)]));
    const { config, notices } = changeConfig(this.config, texts, 'new value');
    const changes = [...texts.keys()].map((name) => {
      const row: Setting<unknown> = settings[name];
      const value = textOf(row, config[name]);
      // Alone, such a line would turn off the history's retention at the next start.
      const needsHours = row.key.startsWith('autopurge.') && !this.hasAutopurgeLines;
      const hours = needsHours && config.historyRetainHours === undefined ? retainHoursLine : '';
      const keep = value === null ? `remove ${row.key} from the configuration` : persistAdvice(row, value + hours);
      return { key: row.key, before: textOf(row, this.config[name]), value, keep };
    });
    this.config = config;
    for (const name of texts.keys()) this.#changed.add(name);
    for (const { names, apply } of this.#subscribers)
      if (names === 'all' || names.some((name) => texts.has(name))) apply(config, changes);
    return { changes, notices: [...notices, ...[...texts.keys()].flatMap((name) => idleNotices(name, config))] };
  }

  /** All settings, in the order of the reference documentation. Secrets are masked. */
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

/** Why a key cannot be changed at runtime; undefined if it can. Never quotes the value, which may be a secret. */
function refusalOf(key: string): string | undefined {
  const name = byKey.get(key);
  if (name === undefined) {
    const nearest = nearestKey(key);
    return `${quote(key)}: unknown setting${nearest === undefined ? '' : `; did you mean ${nearest}?`}`;
  }
  const row: Setting<unknown> = settings[name];
  if (row.isHot === true) return undefined;
  if (row.status === 'later' || row.status === 'refused') return `${key}: has no effect in this version`;
  return `${key}: needs a restart; ${persistAdvice(row, 'VALUE')}`;
}

/** Instructions for making a value survive a restart. */
function persistAdvice({ key, from, flag }: Setting<unknown>, value: string): string {
  if (from === 'start') return `start the server with ${flag ?? key} ${value}`;
  return from === 'plain'
    ? `start the server with -D${key}=${value}`
    : `write ${key}=${value} into the configuration file`;
}
