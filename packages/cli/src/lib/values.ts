// Parsers for command-line values.

import { constants } from 'node:buffer';
import { durationMs, readMoment, readTime } from '@corral/history';
import type { Moment } from '@corral/history';
import { parseCommented } from '@corral/text';
import type { Context } from './context.ts';
import { UsageError } from './exit-codes.ts';
import { hex } from './output.ts';

/** Longest accepted duration, about 30 years. More is probably a mistake in the unit. */
const durationMsMax = 1e12;

/** `500ms`, `5s`, `2m`, `1h30m`, `7d`; a bare number is milliseconds, as in every setting of ZooKeeper. */
export function parseDuration(text: string): number {
  const ms = durationMs(/^[\d.]+$/.test(text) ? `${text}ms` : text) ?? 0;
  if (ms > 0 && ms <= durationMsMax) return ms;
  throw new UsageError(`"${text}" is not a duration such as 500ms, 5s or 2m`);
}

/** Parses a timestamp or an age into Unix milliseconds. */
export function parsePastTime(text: string, now: number): number {
  const time = readTime(text, now);
  if (typeof time === 'string') throw new UsageError(time);
  return time;
}

/** Parses the zxid or time that was given for `flag`. */
export function parsePastMoment(text: string, flag: string): Moment {
  const moment = readMoment(text, Date.now());
  if (typeof moment === 'string') throw new UsageError(`${flag}: ${moment}`);
  return moment;
}

export function parseVersion(text: string): number | 'any' {
  if (text === 'any') return 'any';
  if (/^-?\d+$/.test(text)) return Number(text);
  throw new UsageError(`"${text}" is not a version: give a number or any`);
}

/** Reads a data argument: `-` is stdin, `@file` a file, `@@x` the text `@x`; anything else is literal. */
export async function readData(argument: string, context: Context): Promise<Uint8Array | string> {
  if (argument === '-') return readAll(context.stdin);
  if (argument.startsWith('@@')) return argument.slice(1);
  if (argument.startsWith('@')) return context.readFile(argument.slice(1));
  return argument;
}

async function readAll(input: AsyncIterable<Uint8Array | string>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of input) {
    chunks.push(typeof chunk === 'string' ? Buffer.from(chunk) : chunk);
    bytes += chunk.length;
    if (bytes > constants.MAX_STRING_LENGTH)
      throw new UsageError(`standard input exceeds the limit of ${constants.MAX_STRING_LENGTH} bytes`);
  }
  return Buffer.concat(chunks);
}

/** Parses a non-negative integer. */
export function parseCount(text: string): number {
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new UsageError(`"${text}" is not a whole number, or too large`);
}

/** Returns the parser for an option whose integer must be above 0. */
export function positiveFor(option: string): (text: string) => number {
  return (text) => {
    const count = parseCount(text);
    if (count === 0) throw new UsageError(`${option} must be at least 1`);
    return count;
  };
}

const unitBytes: Readonly<Record<string, number>> = { '': 1, k: 1000, m: 1_000_000, g: 1_000_000_000 };

/** Parses a size such as `100`, `64k` or `1.5M` into bytes. */
export function parseBytes(text: string): number {
  const match = /^(\d+(?:\.\d+)?)([kmg]?)b?$/i.exec(text);
  const bytes = match === null ? NaN : Math.round(Number(match[1]) * unitBytes[match[2].toLowerCase()]);
  if (Number.isSafeInteger(bytes)) return bytes;
  throw new UsageError(`"${text}" is not a size such as 100, 64k or 1M`);
}

/** Applies `parseCommented` to a file, or to standard input for `-`. */
export async function readCommented<T>(
  argument: string,
  context: Context,
  parse: (text: string) => T | Promise<T>,
  valuesOf: (parsed: T) => readonly string[],
): Promise<T> {
  const bytes = argument === '-' ? await readAll(context.stdin) : await context.readFile(argument);
  const name = argument === '-' ? 'standard input' : argument;
  if (Buffer.from(bytes.subarray(0, 4)).toString() === 'ZKSN')
    throw new UsageError(`${name} is a snapshot, not text: pass its path to import, sync, diff, du or export`);
  return parseCommented(name, bytes, parse, valuesOf);
}

/** The password in the variable that --password-env names. */
export function passwordIn({ env }: Context, variable: string): string {
  const password = env[variable] ?? '';
  if (password === '')
    throw new UsageError(`the password is expected in the environment variable ${variable}, which is empty or not set`);
  return password;
}

/** Parses a session id in hex, with or without 0x. */
export function parseSession(text: string): string {
  const [, digits] = /^(?:0x)?([0-9a-f]{1,16})$/i.exec(text) ?? [];
  if (digits === undefined) throw new UsageError(`"${text}" is not a session id such as 0x100000a2b3c0001`);
  return hex(BigInt(`0x${digits}`));
}
