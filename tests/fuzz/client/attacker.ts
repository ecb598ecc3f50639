// One attacking client: connects, sends a batch of damaged frames in one write, waits until the server has dealt with
// them (or has closed), and starts again. A frame counts only when the server answered it or closed because of it.

import { connect } from 'node:net';
import type { Random } from '../../harness/random.ts';
import { Reader, int } from '../../harness/wire/jute.ts';
import { body, connectRequest, frame, op } from '../../harness/wire/wire.ts';
import type { Seeds, Session } from './seeds.ts';
import { damagedBody, damagedFraming, damagedHandshake } from './mutate.ts';

const batch = 40;

/** A sentinel request with a unique xid. Its reply shows that the server has read the whole batch. */
const lastXid = 0x5eed0001;
const last = frame(int(lastXid), int(op.sync), body.path('/'));

/** Selects ClickHouse Keeper's form of multiRead. */
const readFlags = frame(int(1), int(op.getData), body.pathWatch('/keeper/feature_flags'));

interface AttackerOptions {
  readonly port: number;
  readonly random: Random;
  readonly seeds: Seeds;
  /** The bystander's session, which the fuzzer must not use. */
  readonly protectedSession: bigint;
}

/** Replies on one connection. */
interface Exchange {
  replies: number;
  done: boolean;
  expired: boolean;
  buffer: Buffer;
  greeted: boolean;
}

export class Attacker {
  readonly port: number;
  readonly random: Random;
  readonly seeds: Seeds;
  readonly protectedSession: bigint;
  session: Session | null = null;
  stats = { frames: 0, accepted: 0, early: 0 };

  constructor({ port, random, seeds, protectedSession }: AttackerOptions) {
    this.port = port;
    this.random = random;
    this.seeds = seeds;
    this.protectedSession = protectedSession;
  }

  async run(enough: () => boolean): Promise<void> {
    while (!enough()) {
      if (this.random.chance(0.12)) await this.attackHandshake();
      else if (this.seeds.hasKeeper && this.random.chance(0.2)) await this.attackWideXids();
      else await this.attackSession();
    }
  }

  async attackHandshake() {
    const start = damagedHandshake(this.random, this.seeds, this.session);
    // Knocking the control session off by its id is a known property of the protocol, not what is tested here.
    if (start.length >= 28 && start.readBigInt64BE(20) === this.protectedSession) return;
    const rest = this.random.chance(0.5) ? [damagedBody(this.random, this.seeds)] : [];
    await this.exchange(Buffer.concat([start, ...rest]), { waitMs: 15 });
  }

  /** ClickHouse's handshake for 64-bit xids, followed by damaged frames that mostly have such an xid. */
  async attackWideXids() {
    const { random, seeds } = this;
    const hello = [
      int(45),
      int(random.pick([11, 11, 11, 12])),
      Buffer.of(0),
      connectRequest({ timeout: 1000 }).subarray(8),
    ];
    const frames = Array.from({ length: batch }, () =>
      frame(random.bytes(random.chance(0.97) ? 4 : 0), damagedBody(random, seeds).subarray(4)),
    );
    await this.exchange(Buffer.concat([...hello, ...frames, frame(int(lastXid), last.subarray(4))]), { waitMs: 4000 });
  }

  async attackSession() {
    const old = this.session;
    const hello = connectRequest({ timeout: 1000, ...(old && { sessionId: old.id, password: old.password }) });
    const frames = this.seeds.hasKeeper && this.random.chance(0.7) ? [readFlags] : [];
    const count = 1 + this.random.below(batch);
    while (frames.length < count) frames.push(damagedBody(this.random, this.seeds));
    const broken = this.random.chance(0.15);
    frames.push(broken ? damagedFraming(this.random, this.seeds) : last);
    const result = await this.exchange(Buffer.concat([hello, ...frames]), {
      waitMs: broken ? 15 : 4000,
      session: true,
    });
    if (result.done) this.stats.frames += count;
    else this.stats.frames += Math.min(frames.length, result.replies + 1);
    if (result.expired) this.session = null;
  }

  /** Sends the bytes and reads until the sentinel's reply, a close or the timeout. Then resets the connection. */
  exchange(bytes: Buffer, { waitMs, session = false }: { waitMs: number; session?: boolean }): Promise<Exchange> {
    return new Promise((resolve) => {
      const socket = connect({ port: this.port, host: '127.0.0.1' });
      const state: Exchange = { replies: 0, done: false, expired: false, buffer: Buffer.alloc(0), greeted: !session };
      const finish = () => {
        clearTimeout(timer);
        socket.resetAndDestroy();
        resolve(state);
      };
      const timer = setTimeout(finish, waitMs + (session ? 30 : 0));
      socket.on('error', () => {});
      socket.on('close', finish);
      socket.on('data', (chunk: Buffer) => {
        this.read(state, chunk);
        if (state.done || state.expired) finish();
      });
      socket.write(bytes);
    });
  }

  read(state: Exchange, chunk: Buffer): void {
    let buffer = state.buffer.length > 0 ? Buffer.concat([state.buffer, chunk]) : chunk;
    while (buffer.length >= 4) {
      const length = buffer.readInt32BE(0);
      if (length < 0 || length > 8_000_000 || buffer.length < 4 + length) break;
      this.message(state, buffer.subarray(4, 4 + length));
      buffer = buffer.subarray(4 + length);
    }
    state.buffer = buffer;
  }

  message(state: Exchange, payload: Buffer): void {
    if (!state.greeted && payload.length < 36) {
      this.stats.early += 1; // an answer that overtook the answer to the handshake
      return;
    }
    if (!state.greeted) {
      const reader = new Reader(payload, 4);
      state.expired = reader.int() <= 0;
      state.greeted = true;
      this.session = { id: reader.long(), password: Buffer.from(reader.bytes()!) };
      return;
    }
    const xid = payload.length >= 4 ? payload.readInt32BE(0) : 0;
    if (xid === lastXid) state.done = true;
    if (xid === -1) return;
    state.replies += 1;
    if (payload.length >= 16 && payload.readInt32BE(12) === 0) this.stats.accepted += 1;
  }
}
