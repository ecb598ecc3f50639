// A command of the scenario language, and the arguments that several commands share.

import { packetTypes } from '@corral/protocol';
import type { PacketName } from '@corral/protocol';
import { sidOfName } from '../base/addresses.ts';
import type { Stage } from './stage.ts';

/** The named regex groups of a parsed statement. Omitted optional arguments are undefined. */
export type Words = Readonly<Record<string, string | undefined>>;

export interface Command {
  /** Syntax and description, for error messages and the guide. */
  readonly usage: string;
  readonly pattern: RegExp;
  /** Validates the arguments before the scenario runs. Returns an error message if they are invalid. */
  readonly check?: (words: Words) => string | undefined;
  readonly act: (stage: Stage, words: Words) => void;
}

export const server = '[A-I]';
export const servers = '[A-I]+(?: [A-I]+)*|all';
export const time = '[0-9]+m?s';

export const exactly = (source: string): RegExp => new RegExp(`^${source}$`);

export function msOf(text: string): number {
  return text.endsWith('ms') ? Number(text.slice(0, -2)) : 1000 * Number(text.slice(0, -1));
}

const names = new Map(
  (Object.keys(packetTypes) as (PacketName | 'notification')[]).concat('notification').map((n) => [n.toUpperCase(), n]),
);

export function packetOf(word: string | undefined): PacketName | 'notification' {
  return names.get(word ?? '') ?? 'notification';
}

export function checkPacket({ packet }: Words): string | undefined {
  if (packet === undefined || names.has(packet)) return undefined;
  return `there is no packet ${packet}; there are ${[...names.keys()].sort().join(', ')}`;
}

/** Path of a key: `x` stands for `/x`. */
export const pathOf = (key: string): string => (key.startsWith('/') ? key : `/${key}`);

/** Converts a server name to its id; undefined for the wildcard `*`. */
export const sidOf = (word: string | undefined): number | undefined =>
  word === undefined || word === '*' ? undefined : sidOfName(word);
