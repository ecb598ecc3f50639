// Formats setting values for the help, the reference and /commands/system_properties.

import { secretPlaceholder } from './value-types.ts';
import type { Setting } from './setting.ts';

/** Formats a setting's value as it would be written in zoo.cfg. */
export function valueText(row: Setting<unknown>, value: unknown): string {
  if (row.kind.secret) return secretPlaceholder;
  if (row.kind.name === 'yes/no') return value === true ? 'yes' : 'no';
  return row.kind.format?.(value) ?? String(value);
}

/** The default value as text. */
export function fallbackOf(row: Setting<unknown>): string {
  if (row.fallbackText !== undefined) return row.fallbackText;
  if (row.fallback === undefined) return 'none';
  const text = valueText(row, row.fallback);
  return text === '' ? 'none' : text;
}
