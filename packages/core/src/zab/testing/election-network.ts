// A network in memory between servers that elect: bytes arrive late and in pieces, connections break, and dials get no answer.

import type { PeerAddress, PeerLink } from '../../contract/effects.ts';
import type { ElectionMesh } from '../election/mesh.ts';

export interface End {
  readonly sid: number;
  readonly life: number;
  readonly connection: number;
  other: End | undefined;
  isOpen: boolean;
  lastAt: number;
}

/** A server as the network sees it. */
export interface Place {
  readonly sid: number;
  /** Incremented at each start, so that packets for an earlier process are dropped. */
  readonly life: number;
  readonly isUp: boolean;
  readonly mesh: ElectionMesh;
  readonly ends: Map<number, End>;
}

/** The clock and randomness that the network uses. */
export interface Surroundings {
  readonly now: number;
  readonly delay: () => number;
  readonly random: (below: number) => number;
  after(ms: number, run: () => void): void;
  /** Called after a delivery, which may have changed the server's deadline. */
  reached(sid: number): void;
}

export class ElectionNetwork {
  readonly #world: Surroundings;
  readonly #places: ReadonlyMap<number, Place>;
  readonly #cuts = new Set<string>();
  readonly #held = new Map<string, (() => void)[]>();
  readonly #blackHoles = new Set<number>();
  #connections = 0;

  constructor(world: Surroundings, places: ReadonlyMap<number, Place>) {
    this.#world = world;
    this.#places = places;
  }

  // Injected network faults.

  isCut(a: number, b: number): boolean {
    return this.#cuts.has(`${a}|${b}`);
  }

  cut(a: number, b: number): void {
    this.#cuts.add(`${a}|${b}`).add(`${b}|${a}`);
    for (const place of [this.#places.get(a), this.#places.get(b)])
      for (const end of [...(place?.ends.values() ?? [])])
        if (end.other?.sid === a || end.other?.sid === b) this.close(end, true);
  }

  heal(): void {
    this.#cuts.clear();
  }

  /** Makes connection attempts to server `sid` hang without any answer. */
  blackHole(sid: number): void {
    this.#blackHoles.add(sid);
  }

  hold(from: number, to: number): void {
    this.#held.set(`${from}>${to}`, []);
  }

  release(from: number, to: number): void {
    const held = this.#held.get(`${from}>${to}`) ?? [];
    this.#held.delete(`${from}>${to}`);
    for (const deliver of held) deliver();
  }

  // Simulated connections between servers.

  /** Opens a connection from a non-member, which can send arbitrary bytes. */
  outsider(to: Place): { send(bytes: Uint8Array): void; isOpen(): boolean } {
    const end = this.#end(to);
    to.mesh.opened(end.connection, this.#link(end), undefined, this.#world.now);
    return {
      send: (bytes) => {
        if (end.isOpen) to.mesh.received(end.connection, bytes, 0, bytes.length, this.#world.now);
        this.#world.reached(to.sid);
      },
      isOpen: () => end.isOpen,
    };
  }

  dial(from: Place, dial: number, [{ host }]: readonly PeerAddress[]): void {
    const { life } = from;
    const to = this.#places.get(Number(host.slice(1)));
    const isLost = to !== undefined && this.#blackHoles.has(to.sid);
    this.#world.after(isLost ? 5000 : this.#world.delay(), () => {
      if (from.life !== life) return;
      if (isLost || to === undefined || !to.isUp || this.isCut(from.sid, to.sid)) {
        from.mesh.dialFailed(dial, 'refused', this.#world.now);
      } else this.#connect(from, to, dial);
      this.#world.reached(from.sid);
    });
  }

  #connect(from: Place, to: Place, dial: number): void {
    const ends = [this.#end(from), this.#end(to)];
    ends[0].other = ends[1];
    ends[1].other = ends[0];
    to.mesh.opened(ends[1].connection, this.#link(ends[1]), undefined, this.#world.now);
    this.#world.reached(to.sid);
    from.mesh.opened(ends[0].connection, this.#link(ends[0]), dial, this.#world.now);
  }

  #end({ sid, life, ends }: Place): End {
    const end = { sid, life, connection: ++this.#connections, other: undefined, isOpen: true, lastAt: 0 };
    ends.set(end.connection, end);
    return end;
  }

  #link(end: End): PeerLink {
    return {
      address: `h${end.other?.sid ?? 'x'}:${40_000 + end.connection}`,
      backlog: 0,
      send: (bytes) => {
        const { random } = this.#world;
        for (let at = 0; at < bytes.length;) {
          const next = Math.min(bytes.length, at + 1 + random(random(2) === 0 ? 12 : 400));
          const piece = bytes.slice(at, next);
          this.#deliver(end, (mesh, to) => mesh.received(to.connection, piece, 0, piece.length, this.#world.now));
          at = next;
        }
      },
      close: () => this.close(end),
      pause: () => undefined,
      resume: () => undefined,
    };
  }

  close(end: End, isBroken = false): void {
    if (!end.isOpen) return;
    end.isOpen = false;
    const place = this.#places.get(end.sid)!;
    if (isBroken)
      this.#world.after(0, () => {
        if (place.life === end.life) place.mesh.closed(end.connection, this.#world.now);
      });
    this.#deliver(end, (mesh, to) => {
      to.isOpen = false;
      mesh.closed(to.connection, this.#world.now);
    });
  }

  /** Delivers to the other end, in order and with a delay. */
  #deliver(end: End, act: (mesh: ElectionMesh, to: End) => void): void {
    const to = end.other;
    if (to === undefined) return;
    const place = this.#places.get(to.sid)!;
    const deliver = (): void => {
      if (!to.isOpen || place.life !== to.life) return;
      act(place.mesh, to);
      this.#world.reached(to.sid);
    };
    const { now } = this.#world;
    end.lastAt = Math.max(end.lastAt, now + this.#world.delay());
    this.#world.after(end.lastAt - now, () => {
      const held = this.#held.get(`${end.sid}>${to.sid}`);
      if (held !== undefined) held.push(deliver);
      else deliver();
    });
  }
}
