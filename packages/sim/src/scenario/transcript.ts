// The transcript of a scenario: each statement, followed by the role changes, packets and crashes that it caused. It
// omits times and sorts simultaneous events, so that it changes with the protocol but not with timing.

import { readAckEpoch } from '@corral/protocol';
import type { PacketName, QuorumPacket } from '@corral/protocol';
import type { NetworkWatcher } from '../network/network.ts';
import { epochOfZxid, counterOfZxid, hex } from '../ghost/ghost.ts';
import { QuorumTap } from '../network/packet-tap.ts';
import type { Tap } from '../network/packet-tap.ts';
import type { Connection, Pipe } from '../network/pipe.ts';
import { nameOf } from '../base/addresses.ts';

/** A packet sent on a quorum connection. */
export interface SentPacket {
  readonly from: number;
  readonly to: number;
  readonly name: PacketName;
  readonly zxid: number;
  /** Offset of the packet's end in its stream. */
  readonly end: number;
  isDelivered: boolean;
}

/** A transcript line and its simulated time, which is -1 for statements. */
interface Line {
  readonly at: number;
  text: string;
}

const ignore = (): undefined => undefined;
const silent: Tap = { push: ignore, seen: [] };

/** Packets that get a line each. Proposals, ACKs and commits are merged into ranges. */
const listed = new Set<PacketName>(['leaderInfo', 'ackEpoch', 'diff', 'trunc', 'snap', 'newLeader', 'upToDate']);

export class Transcript implements NetworkWatcher {
  readonly #lines: Line[] = [];
  /** Every packet but pings, since the ensemble was booted. */
  readonly packets: SentPacket[] = [];
  readonly #inner: NetworkWatcher;
  readonly #isServer: (sid: number) => boolean;
  readonly #waiting = new Map<Pipe, SentPacket[]>();
  readonly #clock: { readonly now: number };
  #ranges = new Map<string, { readonly line: Line; first: number; last: number }>();
  /** Suppresses transcript lines while all faults are healed at the end of a scenario. */
  isQuiet = false;
  /** Called, in order, for each scenario statement and each line that is added to the transcript. */
  listener: ((kind: 'statement' | 'line', text: string) => void) | undefined;

  constructor(inner: NetworkWatcher, clock: { readonly now: number }, isServer: (sid: number) => boolean) {
    this.#inner = inner;
    this.#clock = clock;
    this.#isServer = isServer;
  }

  statement(text: string): void {
    this.listener?.('statement', text);
    this.#ranges = new Map();
    this.#lines.push({ at: -1, text: `> ${text}` });
  }

  log(text: string): void {
    if (this.isQuiet) return;
    this.listener?.('line', text);
    this.#add(text);
  }

  #add(text: string): Line {
    const line = { at: this.#clock.now, text: `    ${text}` };
    this.#lines.push(line);
    return line;
  }

  get length(): number {
    return this.#lines.length;
  }

  get lines(): string[] {
    return this.linesFrom(0);
  }

  /** The lines from index `first` on. Simultaneous lines are sorted by server or connection. */
  linesFrom(first: number): string[] {
    const listed: string[] = [];
    for (let from = first, to = first; from < this.#lines.length; from = to) {
      while (
        to < this.#lines.length &&
        this.#lines[to].at === this.#lines[from].at &&
        (to === from || this.#lines[to].at >= 0)
      )
        to++;
      listed.push(
        ...this.#lines
          .slice(from, to)
          .map(({ text }) => text)
          .sort(bySubject),
      );
    }
    return listed;
  }

  /** Logs a zxid. Further zxids with the same prefix extend the line to a range, until the next statement. */
  #logZxid(what: string, zxid: number): void {
    if (this.isQuiet) return;
    const range = this.#ranges.get(what);
    if (range === undefined) {
      this.#ranges.set(what, { line: this.#add(`${what} ${hex(zxid)}`), first: zxid, last: zxid });
      return;
    }
    range.first = Math.min(range.first, zxid);
    range.last = Math.max(range.last, zxid);
    const end = range.first === range.last ? '' : `..${hex(range.last)}`;
    range.line.text = `    ${what} ${hex(range.first)}${end}`;
  }

  // NetworkWatcher callbacks.

  connected(connection: Connection): { readonly toAcceptor: Tap; readonly toDialer: Tap } {
    // The checkers ignore rogue peers.
    if (!this.#isServer(connection.dialer)) return { toAcceptor: silent, toDialer: silent };
    const taps = this.#inner.connected(connection);
    if (connection.port !== 'quorum') return taps;
    const { toAcceptor, toDialer } = connection;
    return { toAcceptor: this.#both(taps.toAcceptor, toAcceptor), toDialer: this.#both(taps.toDialer, toDialer) };
  }

  #both(inner: Tap, pipe: Pipe): Tap {
    const sent: SentPacket[] = [];
    this.#waiting.set(pipe, sent);
    const packet = (seen: QuorumPacket, name: PacketName, end: number): void => {
      if (name === 'ping') return;
      const entry = { from: pipe.from, to: pipe.to, name, zxid: seen.zxid, end, isDelivered: false };
      sent.push(entry);
      this.packets.push(entry);
      this.#sent(entry, seen);
    };
    const mine = new QuorumTap({ packet, notification: ignore });
    return {
      seen: inner.seen,
      push: (bytes) => {
        mine.push(bytes);
        inner.push(bytes);
        mine.seen.length = 0;
      },
    };
  }

  #sent({ from, to, name, zxid }: SentPacket, packet: QuorumPacket): void {
    const [sender, receiver] = [nameOf(from), nameOf(to)];
    if (listed.has(name)) return this.log(`${sender}>${receiver} ${wireName(name)}${detail(name, packet)}`);
    if (name === 'ack' && counterOfZxid(zxid) === 0) {
      if (!this.#isAnswer(from, to)) this.log(`${sender}>${receiver} ACK of NEWLEADER ${epochOfZxid(zxid)}`);
    } else if (name === 'ack') this.#logZxid(`${sender} acknowledges`, zxid);
    else if (name === 'proposal') this.#logZxid(`${sender} proposes`, zxid);
    else if (name === 'commit') this.#logZxid(`${sender} commits`, zxid);
    else if (name === 'commitAndActivate' || name === 'informAndActivate')
      this.log(`${sender}>${receiver} ${wireName(name)} ${hex(zxid)}`);
  }

  /** True if an ACK of (epoch, 0) answers UPTODATE rather than NEWLEADER. */
  #isAnswer(from: number, to: number): boolean {
    const sync = this.packets.findLast((sent) => sent.from === to && sent.to === from && isOfSync(sent.name));
    return sync?.name === 'upToDate';
  }

  delivered(connection: Connection, pipe: Pipe): void {
    if (!this.#isServer(connection.dialer)) return;
    this.#inner.delivered(connection, pipe);
    const waiting = this.#waiting.get(pipe);
    while (waiting !== undefined && waiting.length > 0 && waiting[0].end <= pipe.delivered) {
      waiting.shift()!.isDelivered = true;
    }
  }

  ended(connection: Connection, server: number): void {
    this.#inner.ended(connection, server);
  }
}

const isOfSync = (name: PacketName): boolean => name === 'newLeader' || name === 'upToDate';

function detail(name: PacketName, { zxid, data }: QuorumPacket): string {
  switch (name) {
    case 'leaderInfo':
    case 'newLeader':
      return ` ${epochOfZxid(zxid)}`;
    case 'ackEpoch': {
      const current = readAckEpoch(data);
      const epoch = current === undefined ? 'promised before' : `epoch ${current}`;
      return zxid < 0 ? ` (${epoch}, history unknown)` : ` (${epoch}, history to ${hex(zxid)})`;
    }
    case 'diff':
    case 'trunc':
    case 'snap':
      return ` ${hex(zxid)}`;
    default:
      return '';
  }
}

export const wireName = (name: string): string => name.toUpperCase();

/** Orders lines by their server or connection. The lines of each stay in the order in which they happened. */
function bySubject(one: string, other: string): number {
  const [a, b] = [one, other].map((line) => line.trim().split(' ', 1)[0]);
  return Number(a > b) - Number(a < b);
}
