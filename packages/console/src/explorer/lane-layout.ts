// Layout of the sequence diagram. Time runs down, not to scale: each event gets a row, and long gaps are labeled. An
// arrow never ends below an event that its arrival caused.

import type { Instant, PacketView, View } from '@corral/sim';

const rowHeight = 21;
const markHeight = 16;
/** An idle period of at least this many simulated milliseconds gets a row. */
const gapMs = 40;

export interface Arrow {
  readonly packet: PacketView;
  readonly y: number;
  /** The y coordinate where the packet is delivered or lost; undefined if it arrives at once or is in flight. */
  endY: number | undefined;
  /** A broadcast has one row, and only its first arrow is labeled. */
  readonly hasLabel: boolean;
}

export interface LaneLayout {
  readonly height: number;
  readonly arrows: readonly Arrow[];
  /** One row per simulated instant; `y` is its top edge. */
  readonly rows: readonly { readonly y: number; readonly instant: Instant; readonly hasTime: boolean }[];
  readonly gaps: readonly { readonly y: number; readonly ms: number }[];
  readonly actions: readonly { readonly y: number; readonly text: string }[];
  /** Markers for the moments at which a server's log became durable up to a zxid. */
  readonly flushes: readonly { readonly y: number; readonly server: number; readonly zxid: string }[];
}

type Growing<T> = { -readonly [K in keyof T]: T[K] extends readonly (infer E)[] ? E[] : T[K] };

export function layOutLanes({ instants, packets }: Pick<View, 'instants' | 'packets'>): LaneLayout {
  const layout: Growing<LaneLayout> = { height: 6, arrows: [], rows: [], gaps: [], actions: [], flushes: [] };
  const sentBefore = (now: number) => packets.filter(({ sent }) => sent < now);
  addArrows(layout, sentBefore(instants[0].now));
  for (const [at, instant] of instants.entries()) {
    const before = instants[at - 1] as Instant | undefined;
    if (before !== undefined && instant.now - before.now >= gapMs) {
      layout.gaps.push({ y: layout.height + 14, ms: instant.now - before.now });
      layout.height += 24;
    }
    const top = layout.height;
    for (const arrow of layout.arrows) {
      const { sent, delivered, lost } = arrow.packet;
      if ((delivered ?? lost) === instant.now && instant.now - sent > 1) arrow.endY = Math.max(top, arrow.y + 8);
    }
    for (const [server, { durable }] of instant.servers.entries())
      if (before !== undefined && durable !== before.servers[server].durable)
        layout.flushes.push({ y: top + 8, server, zxid: durable });
    if (layout.flushes.at(-1)?.y === top + 8) layout.height += markHeight;
    let sent = packets.filter((packet) => packet.sent === instant.now);
    for (const { text, packets: earlier } of instant.actions) {
      addArrows(
        layout,
        sent.filter(({ id }) => id < earlier),
      );
      sent = sent.filter(({ id }) => id >= earlier);
      layout.actions.push({ y: layout.height + 13, text });
      layout.height += 24;
    }
    addArrows(layout, sent);
    layout.rows.push({ y: top, instant, hasTime: layout.height > top });
  }
  layout.height += 12;
  return layout;
}

function addArrows(layout: Growing<LaneLayout>, packets: readonly PacketView[]): void {
  const rows = new Map<string, number>();
  for (const packet of packets) {
    const broadcast = `${packet.from} ${packet.name} ${packet.summary}`;
    const y = rows.get(broadcast) ?? layout.height + 14;
    const hasLabel = !rows.has(broadcast);
    rows.set(broadcast, y);
    if (hasLabel) layout.height += rowHeight;
    layout.arrows.push({ packet, y, endY: undefined, hasLabel });
  }
}
