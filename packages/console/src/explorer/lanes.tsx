// The recent past as a sequence diagram: a lane for each client and server, and an arrow for each packet. It is a list box, so the
// arrow keys go from packet to packet.

import type { View } from '@corral/sim';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../strings/explorer.ts';
import { visible } from '../ui/safe.tsx';
import { useSize } from '../ui/size.ts';
import { layOutLanes } from './lane-layout.ts';
import type { Arrow, LaneLayout } from './lane-layout.ts';
import { narrate } from './narration.ts';
import type { Run } from './run.ts';
import { labelOf, standingOf, timeOf } from './words.ts';

/** Width in pixels of the left margin, which holds the timestamps. */
const gutter = 54;
/** Width of a label character, in pixels. */
const letter = 6.4;

export function Lanes({ run, view }: { readonly run: Run; readonly view: View }) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height: room } = useSize(box);
  const { servers, clients } = view.state;
  const isSeen = (name: string) => view.packets.some(({ from, to }) => from === name || to === name);
  const serverNames = servers.map(({ name }) => name);
  const names = [...clients.map(({ name }) => name).filter(isSeen), ...serverNames];
  const gap = Math.max(0, width - gutter) / names.length;
  // The simulator's misbehaving ("rogue") peer has no lane in the diagram, so its arrows start at the left edge.
  const xOf = (name: string) => gutter + gap * Math.max(names.indexOf(name) + 0.5, 0);
  const layout = layOutLanes(view);
  const height = Math.max(layout.height, room);
  const chosen = run.inspected.value;
  const chosenY = layout.arrows.find(({ packet }) => packet.id === chosen)?.y;

  useLayoutEffect(() => {
    const { scrollTop } = box.current!;
    box.current!.scrollTop =
      chosenY === undefined ? height : Math.min(Math.max(scrollTop, chosenY + 30 - room), chosenY - 30);
  }, [view.moment, height, room, width, chosenY]);

  return (
    <div class="lanes">
      <div class="heads" aria-hidden="true">
        {names.map((name) => {
          const server = servers.find((each) => each.name === name);
          return (
            <span
              key={name}
              class={server ? `head ${standingOf(server)}` : 'head client'}
              style={{ left: `${xOf(name)}px` }}
            >
              {name.slice(0, 6)}
            </span>
          );
        })}
      </div>
      <div
        ref={box}
        class="paper"
        tabIndex={0}
        role="listbox"
        aria-label={t.packetList}
        aria-activedescendant={chosenY === undefined ? undefined : `packet-${chosen!}`}
        onKeyDown={(event) => choosePacket(event, run, view)}
      >
        <svg width={width} height={height} role="presentation">
          <Background layout={layout} names={names} servers={serverNames} xOf={xOf} size={{ width, height }} />
          {layout.arrows.map((arrow) => (
            <PacketArrow key={arrow.packet.id} arrow={arrow} xOf={xOf} width={width} run={run} />
          ))}
        </svg>
      </div>
      {view.packets.length + layout.actions.length === 0 && <p class="muted">{t.packetsHint}</p>}
    </div>
  );
}

/** Handles keys that select a packet. Escape clears the selection, so the inspector follows the newest packet. */
function choosePacket(event: KeyboardEvent, run: Run, { packets }: View): void {
  const found = packets.findIndex(({ id }) => id === run.inspected.value);
  const at = found < 0 ? packets.length : found;
  const wanted = new Map([
    ['ArrowUp', at - 1],
    ['ArrowDown', at + 1],
    ['Home', 0],
    ['End', packets.length - 1],
  ]).get(event.key);
  if (wanted === undefined && event.key !== 'Escape') return;
  event.preventDefault();
  void run.inspect(
    wanted === undefined ? undefined : packets.at(Math.max(0, Math.min(wanted, packets.length - 1)))?.id,
  );
}

interface BackgroundProps {
  readonly layout: LaneLayout;
  readonly names: readonly string[];
  readonly servers: readonly string[];
  readonly xOf: (name: string) => number;
  readonly size: { readonly width: number; readonly height: number };
}

function Background({ layout, names, servers, xOf, size: { width, height } }: BackgroundProps) {
  const { rows, gaps, actions, flushes } = layout;
  const middle = (gutter + width) / 2;
  const hasRoom = (width - gutter) / names.length > 84;
  // Split each server's lane of the sequence diagram into one segment per role that the server had.
  const changes = servers.flatMap((name, server) =>
    rows
      .map(({ y, instant }, at) => ({
        x: xOf(name),
        y: at === 0 ? 0 : y,
        standing: standingOf(instant.servers[server]),
      }))
      .filter(({ standing }, at, all) => standing !== all[at - 1]?.standing)
      .map((change, at, all) => ({ ...change, end: all[at + 1]?.y ?? height })),
  );
  return (
    <g aria-hidden="true">
      {names.map((name) => (
        <path key={name} class="thread" d={`M${xOf(name)} 0V${height}`} />
      ))}
      {changes.map(({ x, y, end, standing }) => (
        <path class={`life ${standing}`} d={`M${x} ${y}V${end}`} />
      ))}
      {rows.map(
        ({ y, instant, hasTime }) =>
          hasTime && (
            <text class="time" x={gutter - 6} y={y + 14}>
              {timeOf(instant.now)}
            </text>
          ),
      )}
      {gaps.map(({ y, ms }) => (
        <g class="gap">
          <path d={`M${gutter} ${y - 3}H${width}`} />
          <text x={middle} y={y}>
            {t.later(timeOf(ms))}
          </text>
        </g>
      ))}
      {flushes.map(({ y, server, zxid }) => (
        <g class="flush" transform={`translate(${xOf(servers[server])} ${y})`}>
          <rect x={-4} y={-4} width={8} height={8} rx={2} />
          <text x={-8} y={4}>
            {hasRoom ? t.onDisk(zxid) : zxid}
          </text>
        </g>
      ))}
      {actions.map(({ y, text }) => (
        <g class="action">
          <rect x={gutter} y={y - 10} width={Math.max(0, width - gutter - 4)} height={20} rx={5} />
          <text x={gutter + 8} y={y + 4}>
            <title>{visible(text)}</title>
            {visible(narrate(text))}
          </text>
        </g>
      ))}
    </g>
  );
}

interface ArrowProps {
  readonly arrow: Arrow;
  readonly xOf: (name: string) => number;
  readonly width: number;
  readonly run: Run;
}

function PacketArrow({ arrow: { packet, y, endY, hasLabel }, xOf, width, run }: ArrowProps) {
  const { id, from, to, phase, delivered, lost } = packet;
  const fate = delivered !== undefined ? 'delivered' : lost !== undefined ? 'lost' : 'underWay';
  const [x, target] = [xOf(from), xOf(to)];
  const side = Math.sign(target - x) || 1;
  const endX = target - side * (fate === 'delivered' ? 3 : Math.min(34, Math.abs(target - x) / 3));
  const end = (fate === 'delivered' ? endY : undefined) ?? y + (7 * Math.abs(endX - x)) / Math.max(width, 1);
  const line = `M${x} ${y}L${endX} ${end}`;
  const label = labelOf(packet);
  const length = label.length * letter;
  const labelX = Math.max(gutter, Math.min(side > 0 ? x + 8 : x - 8 - length, width - length - 4));
  const tip = {
    delivered: 'M0 0l-8-3.5v7z',
    lost: 'M-4-4l8 8M-4 4l8-8',
    underWay: 'M-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0',
  }[fate];
  const isChosen = run.inspected.value === id;
  return (
    <g
      id={`packet-${id}`}
      class={`arrow ${phase} ${fate}`}
      role="option"
      aria-selected={isChosen}
      aria-label={`${from} → ${to} ${label}, ${t[fate]}`}
      onClick={() => void run.inspect(isChosen ? undefined : id)}
    >
      <path class="hit" d={`M${endX - side * Math.min(60, Math.abs(endX - x))} ${end}H${endX}`} />
      <path class="shaft" d={line} />
      <path
        class="tip"
        d={tip}
        transform={`translate(${endX} ${end}) rotate(${(Math.atan2(end - y, endX - x) * 180) / Math.PI})`}
      />
      {hasLabel && (
        <text x={labelX} y={y - 4}>
          {label}
        </text>
      )}
    </g>
  );
}
