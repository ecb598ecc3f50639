// Parsers for setting values. They avoid a schema library, whose load time would slow down startup.

import { availableParallelism } from 'node:os';
import { isAddressOrSubnet } from '@corral/platform';
import type { AllowedPeers } from '@corral/platform';
import { trim } from '@corral/protocol';

/** A value that prints, logs and serializes as a placeholder. */
export class Secret {
  readonly #text: string;
  constructor(text: string) {
    this.#text = text;
  }
  /** Returns the secret in clear text. Call it at the point of use, and do not store the result. */
  reveal(): string {
    return this.#text;
  }
  toString(): string {
    return secretPlaceholder;
  }
  toJSON(): string {
    return secretPlaceholder;
  }
  [Symbol.for('nodejs.util.inspect.custom')](): string {
    return secretPlaceholder;
  }
}

export const secretPlaceholder = '[secret]';

/** A parsed setting. `notice` is a warning that the effective value differs from the written one. */
export interface Parsed<T> {
  readonly value: T;
  readonly notice?: string;
}

export interface Kind<T> {
  /** The type's name in the settings documentation, such as `integer`. */
  readonly name: string;
  /** Completes "expected …" in an error message. */
  readonly expects: string;
  readonly secret: boolean;
  /** Masks any secret in an invalid value before an error message quotes it. */
  redact?(text: string): string;
  /** Formats a value so that `parse` accepts it. Default: `String`. */
  format?(value: unknown): string;
  /** Parses the text of a setting; undefined if it is invalid. */
  parse(text: string): Parsed<T> | undefined;
}

const kind = <T>(name: string, expects: string, parse: (text: string) => Parsed<T> | undefined): Kind<T> => ({
  name,
  expects,
  secret: false,
  parse,
});

/** True if any character may belong to a value of this kind. */
export const isFreeText = ({ name, secret }: Kind<unknown>): boolean => secret || name === 'text' || name === 'list';

const intMax = 2147483647;

export interface IntegerOptions {
  readonly min?: number;
  readonly max?: number;
  readonly unit?: string;
  /** Smaller values are raised to `min` as in Apache, with a warning. */
  readonly raisedToMin?: boolean;
}

export function integer(options: IntegerOptions = {}): Kind<number> {
  const { min = 0, max = intMax, unit = '', raisedToMin = false } = options;
  const range = max === intMax ? `, at least ${min}` : ` from ${min} to ${max}`;
  const expects = `a whole number${unit === '' ? '' : ` of ${unit}`}${raisedToMin ? '' : range}`;
  return kind('integer', expects, (text) => {
    const value = integerOf(text);
    if (value === undefined || value > max) return undefined;
    if (value < min) return raisedToMin ? { value: min, notice: `${value} is too small, ${min} is used` } : undefined;
    return /^[+-]?0\d/.test(text) ? { value, notice: `read as the decimal number ${value}` } : { value };
  });
}

/** Decimal or 0x-prefixed hexadecimal, as in Java system properties. */
function integerOf(text: string): number | undefined {
  const [, sign, digits] = /^([+-]?)(\d{1,16}|0[xX][\da-fA-F]{1,13})$/.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits) * (sign === '-' ? -1 : 1);
}

const unitMs: Readonly<Record<string, number>> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };

/** An interval in hours, which may be a fraction if the text has a unit, as in ZooKeeper 3.10. 0 means never. */
export const intervalHours: Kind<number> = {
  ...kind('interval', 'a whole number of hours, or one with the unit ms, s, m, h or d, such as 10m', (text) => {
    const [, count, unit] = /^([+-]?\d+)(ms|[smhd])$/.exec(text.toLowerCase()) ?? [text, text, 'h'];
    const parsed = integer({ raisedToMin: true }).parse(count);
    if (parsed === undefined) return undefined;
    const ms = parsed.value * unitMs[unit];
    if (ms > 0 && ms < unitMs['s']) return { value: 1 / 3600, notice: `${text} is too short, 1s is used` };
    return ms > intMax * unitMs['h'] ? undefined : { ...parsed, value: ms / unitMs['h'] };
  }),
  format(hours: number) {
    if (Number.isInteger(hours)) return String(hours);
    const ms = Math.round(hours * unitMs['h']);
    const [unit, size] = Object.entries(unitMs).find(([, size]) => ms % size === 0)!;
    return `${ms / size}${unit}`;
  },
};

/** Parses a number of worker threads. `auto` leaves one CPU core to the main thread. */
export const threadCount: Kind<number> = kind('auto/integer', 'auto, or a whole number from 0 to 64', (text) =>
  text.toLowerCase() === 'auto' ? { value: Math.min(8, availableParallelism() - 1) } : integer({ max: 64 }).parse(text),
);

export function decimal(options: { readonly min: number; readonly max: number }): Kind<number> {
  return kind('decimal', `a number from ${options.min} to ${options.max}`, (text) => {
    if (!/^[+-]?(\d{1,9}(\.\d{0,15})?|\.\d{1,15})$/.test(text)) return undefined;
    const value = Number(text);
    return value >= options.min && value <= options.max ? { value } : undefined;
  });
}

/** Parses true or false, case-insensitively as Apache does. */
export const boolean: Kind<boolean> = kind('boolean', 'true or false', (text) => {
  const lower = text.toLowerCase();
  return lower === 'true' ? { value: true } : lower === 'false' ? { value: false } : undefined;
});

/** A few of Apache's switches are spelled yes and no. */
export const yesNo: Kind<boolean> = kind('yes/no', 'yes or no', (text) => {
  const lower = text.toLowerCase();
  return lower === 'yes' ? { value: true } : lower === 'no' ? { value: false } : undefined;
});

/** Parser for a case-insensitive enumeration. An empty string yields the `none` argument. */
export function word<const W extends string>(words: readonly W[], none?: W): Kind<W> {
  return kind('word', `one of ${words.join(', ')}`, (text) => {
    const value = text === '' ? none : words.find((known) => known.toLowerCase() === text.toLowerCase());
    return value === undefined ? undefined : { value };
  });
}

/** Parses a Java hash algorithm name (any case, with or without the dash) into its node:crypto name. */
export const hash: Kind<string> = kind(
  'hash',
  `one of ${['SHA-1', 'SHA-224', 'SHA-256', 'SHA-384', 'SHA-512', 'SHA-512/224', 'SHA-512/256', 'SHA3-224', 'SHA3-256', 'SHA3-384', 'SHA3-512', 'MD5'].join(', ')}`,
  (text) => {
    const name = text.toLowerCase().replace('/', '-');
    if (name === 'sha' || name === 'sha-1') return { value: 'sha1' };
    if (/^(sha1|md5|sha3-(224|256|384|512))$/.test(name)) return { value: name };
    const sha2 = /^sha-?(224|256|384|512|512-224|512-256)$/.exec(name);
    return sha2 === null ? undefined : { value: `sha${sha2[1]}` };
  },
);

export const port: Kind<number> = kind('port', 'a port number from 0 to 65535', (text) => {
  if (!/^\d{1,5}$/.test(text)) return undefined;
  const value = Number(text);
  return value <= 65535 ? { value } : undefined;
});

export const portOrOff: Kind<number> = kind('port', `${port.expects}, or -1 for none`, (text) =>
  text === '-1' ? { value: -1 } : port.parse(text),
);

/** A host name or an IP address; brackets around IPv6 are dropped. */
export const address: Kind<string> = kind('address', 'a host name or an IP address', (text) => {
  const bare = text.startsWith('[') && text.endsWith(']') ? text.slice(1, -1) : text;
  return /^[A-Za-z0-9._:%-]{1,255}$/.test(bare) ? { value: bare } : undefined;
});

export const path: Kind<string> = kind('path', 'a path', (text) =>
  text === '' || text.includes('\0') ? undefined : { value: text },
);

export const text: Kind<string> = kind('text', 'text', (value) => ({ value }));

/** Comma-separated words; empty entries are dropped. */
export const list: Kind<readonly string[]> = kind('list', 'a comma-separated list', (value) => ({
  value: value
    .split(',')
    .map(trim)
    .filter((entry) => entry !== ''),
}));

/** Peer addresses allowed in addition to the members': `members` for none, `any` for all, or addresses and subnets. */
export const peers: Kind<AllowedPeers> = kind<AllowedPeers>(
  'addresses',
  'members, any, or a comma-separated list of IP addresses and subnets such as 10.0.0.0/16',
  (value) => {
    const words = list.parse(value)?.value ?? [];
    if (words.length === 0) return undefined;
    if (words.length === 1 && words[0].toLowerCase() === 'any') return { value: 'any' };
    const added = words.filter((word) => word.toLowerCase() !== 'members');
    return added.every(isAddressOrSubnet) ? { value: added } : undefined;
  },
);

export const secret: Kind<Secret> = {
  name: 'secret',
  expects: 'text',
  secret: true,
  parse: (value) => ({ value: new Secret(value) }),
};
