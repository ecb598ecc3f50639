// A configuration while it is put together: the values so far, where each came from, and what an operator has to hear.

import { escapeControls } from '../util/escape.ts';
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
  /** Values of the families of settings, by the key that gave each. */
  readonly families: Map<SettingName, Map<string, unknown>>;
  readonly problems: string[];
  readonly ignored: IgnoredSetting[];
  readonly notices: string[];
}

/** A value inside a message. */
export function quote(value: string): string {
  const short = value.length > 80 ? `${value.slice(0, 80)}…` : value;
  return escapeControls(short);
}
