// Labels for the explorer's servers, packets and invariants.

import type { LabRequest, LabServer, PacketView } from '@corral/sim';
import { language } from '../preferences.ts';
import { disks, meanings, roles, t } from '../strings/explorer.ts';
import type { invariants } from '../strings/explorer.ts';
import { visible } from '../ui/safe.tsx';
import type { Words } from './lessons/lesson.ts';

export const say = (words: Words): string => words[language.value === 'en' ? 0 : 1];

/** A server's current role; also the class that colors it. */
export type Standing = Exclude<keyof typeof roles, 'outsider'>;

export function standingOf(server: Pick<LabServer, 'role' | 'isServing'> & Partial<LabServer>): Standing {
  const { role, isServing, isPaused, halted } = server;
  if (role === undefined) return halted === undefined ? 'down' : 'halted';
  if (isPaused === true) return 'paused';
  if (role === 'looking' || isServing) return role;
  return role === 'leading' ? 'elected' : 'joining';
}

/** Labels for a server's disk and clock faults, and for a server that is not a voter. */
export function remarksOn({ membership, disk, clockSpeed, clockOffsetMs }: LabServer): string[] {
  return [
    membership === 'none' && roles.outsider,
    disk !== 'sound' && disks[disk],
    clockSpeed !== 100 && `⏱ ${clockSpeed / 100}×`,
    clockOffsetMs !== 0 && `⏱ ${clockOffsetMs > 0 ? '+' : ''}${clockOffsetMs / 1000} s`,
  ].filter((remark) => remark !== false);
}

/** Formats simulated time as `850 ms` or `1.250 s`. */
export const timeOf = (ms: number): string => (Math.abs(ms) < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(3)} s`);

/** The label for the outcome of a client's request. */
export const answerOf = ({ outcome, result }: LabRequest): string =>
  outcome === 'waiting' ? t.waiting : result || t.ok;
export const tones = { waiting: 'plain', ok: 'good', refused: 'bad', unknown: 'warn' } as const;
export const recipeTones = {
  idle: 'plain',
  busy: 'plain',
  waiting: 'warn',
  holding: 'good',
  working: 'good',
  expired: 'bad',
  failed: 'bad',
} as const;

const epochColors = 6;
/** The style that gives an epoch the same color in logs and ballots. */
export const colorOf = (epoch: number): Record<string, string> => ({
  '--epoch': `var(--series-${((epoch - 1) % epochColors) + 1})`,
});

export const labelOf = ({ name, summary }: PacketView): string => visible(`${name} ${summary}`.trim());

/** One sentence on what a packet is for. */
export function meaningOf({ name, phase, port }: PacketView): string {
  if (phase === 'synchronisation' && name === 'ACK') return meanings.epochAck;
  if (phase === 'synchronisation' && /^(PROPOSAL|COMMIT|INFORM)/.test(name)) return meanings.old;
  if (Object.hasOwn(meanings, name)) return meanings[name as keyof typeof meanings];
  return port === 'client' ? meanings.client : meanings.other;
}

export type Invariant = keyof typeof invariants;

/** The numbers of the simulator's rules (packages/sim/README.md) that make up each invariant. */
const rules: Readonly<Record<Exclude<Invariant, 'other'>, readonly number[]>> = {
  oneLeader: [3, 4, 5],
  durable: [6, 7, 8, 18],
  majority: [9, 23, 24, 53],
  order: [1, 2, 12, 13, 27, 28],
  integrity: [11, 17],
  agreement: [10, 20, 22],
  nothingLost: [14, 15, 16, 19, 21],
};

export const invariantOf = (rule: number): Invariant =>
  (Object.entries(rules).find(([, numbers]) => numbers.includes(rule))?.[0] as Invariant | undefined) ?? 'other';
