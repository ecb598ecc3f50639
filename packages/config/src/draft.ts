// A configuration being loaded: the values so far, their sources, and the errors and warnings to report.

import { escapeControls } from '@corral/text';
import type { SettingName, SettingValues } from './settings.ts';

export interface IgnoredSetting {
  readonly key: string;
  readonly reason: string;
}

export type Values = { -readonly [N in SettingName]: SettingValues[N] };

export interface Draft {
  readonly values: Values;
  readonly sources: Record<SettingName, string>;
  readonly memberLines: { readonly text: string; readonly where: string; readonly isWrong: boolean }[];
  /** For multi-key settings such as `authProvider.<any>`: the value of each key. */
  readonly families: Map<SettingName, Map<string, unknown>>;
  readonly problems: string[];
  readonly ignored: IgnoredSetting[];
  readonly notices: string[];
}

/** Truncates and escapes a value for a message. */
export function quote(value: string): string {
  const short = value.length > 80 ? `${value.slice(0, 80)}…` : value;
  return escapeControls(short);
}
