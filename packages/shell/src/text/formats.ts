// Formats stats, ACLs, dates and path errors byte for byte as zkCli does.

import type { Acl, Stat } from '@corral/client/core';
import { permOfLetter, permText } from '@corral/protocol';
import { hex } from './bytes.ts';

/** Tried in order until one has an abbreviation for the time zone: en-US lacks `CET`, for example. */
const locales = ['en-US', 'en-GB', 'en-AU', 'en-IN', 'en-ZA'];

/** Formats a date like Java's Date.toString: `Tue Nov 24 19:45:34 UTC 2026`. */
export function dateText(date: Date, timeZone?: string): string {
  const parts = new Intl.DateTimeFormat('en-US', {
    weekday: 'short',
    month: 'short',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    year: 'numeric',
    hourCycle: 'h23',
    timeZone,
  }).formatToParts(date);
  const part = (type: Intl.DateTimeFormatPartTypes): string => parts.find((p) => p.type === type)?.value ?? '';
  const time = `${part('hour')}:${part('minute')}:${part('second')}`;
  return `${part('weekday')} ${part('month')} ${part('day')} ${time} ${zoneName(date, timeZone)} ${part('year')}`;
}

function zoneName(date: Date, timeZone: string | undefined): string {
  const names = locales.map((locale) =>
    new Intl.DateTimeFormat(locale, { timeZoneName: 'short', timeZone })
      .formatToParts(date)
      .find(({ type }) => type === 'timeZoneName'),
  );
  return names.find((name) => name !== undefined && !/^GMT[+-]/.test(name.value))?.value ?? names[0]?.value ?? '';
}

export function statLines(stat: Stat): string[] {
  return [
    `cZxid = ${hex(stat.czxid)}`,
    `ctime = ${dateText(stat.ctime)}`,
    `mZxid = ${hex(stat.mzxid)}`,
    `mtime = ${dateText(stat.mtime)}`,
    `pZxid = ${hex(stat.pzxid)}`,
    `cversion = ${stat.cversion}`,
    `dataVersion = ${stat.version}`,
    `aclVersion = ${stat.aversion}`,
    `ephemeralOwner = ${hex(stat.ephemeralOwner)}`,
    `dataLength = ${stat.dataLength}`,
    `numChildren = ${stat.numChildren}`,
  ];
}

export const aclLines = (acl: readonly Acl[]): string[] =>
  acl.flatMap(({ scheme, id, perms: bits }) => [`'${scheme},'${id}`, `: ${permText(bits)}`]);

/** Parses `scheme:id:perms,...`. Reports and skips unknown permissions. Reports a malformed entry and returns null. */
export function parseAcl(text: string, report: (line: string) => void): Acl[] | null {
  const entries: Acl[] = [];
  for (const entry of text.split(',')) {
    const first = entry.indexOf(':');
    const last = entry.lastIndexOf(':');
    if (first < 0 || first === last) {
      report(`${entry} does not have the form scheme:id:perm`);
      return null;
    }
    const scheme = entry.slice(0, first);
    entries.push({ scheme, id: entry.slice(first + 1, last), perms: parsePerms(entry.slice(last + 1), report) });
  }
  return entries;
}

function parsePerms(letters: string, report: (line: string) => void): number {
  let bits = 0;
  for (const letter of letters) {
    const known = permOfLetter.get(letter);
    if (known === undefined) report(`Unknown perm type: ${letter}`);
    else bits |= known;
  }
  return bits;
}

const rowBytes = 16;
const rule = '+--------+-------------------------------------------------+----------------+';

/** Formats bytes as a hex dump with sixteen bytes per row. Empty input gives an empty string. */
export function hexDump(bytes: Uint8Array): string {
  if (bytes.length === 0) return '';
  const columns = Array.from({ length: rowBytes }, (_, at) => `  ${at.toString(16)}`).join('');
  const lines = [`         +-------------------------------------------------+`, `         |${columns} |`, rule];
  for (let start = 0; start < bytes.length; start += rowBytes) {
    const row = [...bytes.subarray(start, start + rowBytes)];
    const cells = row.map((byte) => ` ${byte.toString(16).padStart(2, '0')}`).join('');
    const shown = row.map((byte) => (byte <= 0x1f || byte >= 0x7f ? '.' : String.fromCharCode(byte))).join('');
    const offset = start.toString(16).padStart(8, '0');
    lines.push(`|${offset}|${cells.padEnd(3 * rowBytes)} |${shown.padEnd(rowBytes)}|`);
  }
  return [...lines, rule].join('\n');
}

/** The Java client's error message for an invalid path; undefined for a valid one. */
export function pathComplaint(path: string): string | undefined {
  if (path === '') return 'Path length must be > 0';
  if (!path.startsWith('/')) return 'Path must start with / character';
  if (path.length > 1 && path.endsWith('/')) return 'Path must not end with / character';
  const reason = path.length === 1 ? undefined : elementError(path);
  return reason === undefined ? undefined : `Invalid path string "${path}" caused by ${reason}`;
}

function elementError(path: string): string | undefined {
  for (let at = 1; at < path.length; at++) {
    const unit = path.charCodeAt(at);
    if (unit === 0) return `null character not allowed @${at}`;
    if (path[at] === '/' && path[at - 1] === '/') return `empty node name specified @${at}`;
    if (path[at] === '.' && /(^|\/)\.{0,1}$/.test(path.slice(0, at)) && /^\.(\/|$)/.test(path.slice(at))) {
      return `relative paths not allowed @${at}`;
    }
    if (isForbidden(unit)) return `invalid character @${at}`;
  }
  return undefined;
}

/** True for UTF-16 units that znode paths forbid: control characters, surrogates, private use and specials. */
function isForbidden(unit: number): boolean {
  return unit < 0x20 || (unit >= 0x7f && unit <= 0x9f) || (unit >= 0xd800 && unit <= 0xf8ff) || unit >= 0xfff0;
}
