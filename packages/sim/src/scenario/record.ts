// Runs a scenario and records its statements, role changes and packets in time order, for diagrams.

import type { WirePacket } from '../wire/packet-log.ts';
import { runScenario } from './run.ts';
import type { ScenarioReport } from './run.ts';
import type { Stage } from './stage.ts';

/** A recorded statement, server log line or packet event. `at` is in simulated milliseconds. */
export type Happening = { readonly at: number } & (
  | { readonly kind: 'statement'; readonly text: string }
  | { readonly kind: 'note'; readonly server: string; readonly text: string }
  | { readonly kind: 'sent' | 'delivered' | 'lost'; readonly packet: WirePacket }
);

/** A scenario's report, plus the events of the last ensemble it booted (the failing one, if it failed). */
export interface Recording extends ScenarioReport {
  /** Number of ensembles that the scenario booted. */
  readonly ensembles: number;
  readonly servers: readonly string[];
  /** Events up to the last statement, without heartbeat and housekeeping packets. */
  readonly happenings: readonly Happening[];
  /** Number of statements, notes and packets dropped because the recording was full. */
  readonly omitted: number;
}

/**
 * Runs a scenario and records its events.
 * @param limit how many statements, notes and packets to keep
 */
export function recordScenario(text: string, limit: number): Recording {
  let ensembles = 0;
  let last: Scene = { servers: [], happenings: [], omitted: 0 };
  const report = runScenario(text, (stage) => {
    ensembles++;
    last = record(stage, limit);
  });
  return { ...report, ...last, ensembles };
}

interface Scene {
  readonly servers: readonly string[];
  readonly happenings: Happening[];
  omitted: number;
}

function record(stage: Stage, limit: number): Scene {
  const { queue, nodes } = stage.cluster;
  const scene: Scene = { servers: [...nodes.values()].map(({ name }) => name), happenings: [], omitted: 0 };
  const kept = new Set<WirePacket>();
  let count = 0;
  let isOver = false;
  const keep = (happening: Happening): void => {
    if (isOver) return;
    if (count++ >= limit) return void scene.omitted++;
    scene.happenings.push(happening);
    if (happening.kind === 'sent') kept.add(happening.packet);
  };
  stage.transcript.listener = (kind, text) => {
    const [server] = text.split(' ', 1);
    isOver ||= kind === 'statement' && text === 'end';
    if (kind === 'statement') keep({ kind, at: queue.now, text });
    else if (scene.servers.includes(server))
      keep({ kind: 'note', at: queue.now, server, text: text.slice(server.length + 1) });
  };
  const log = stage.recordPackets();
  log.changed = (packet) => {
    // Clears the packet log, which would otherwise grow with every heartbeat of a long scenario.
    log.packets.length = 0;
    if (packet.phase === 'heartbeat' || packet.phase === 'housekeeping' || isOver) return;
    const kind = packet.lost !== undefined ? 'lost' : packet.delivered !== undefined ? 'delivered' : 'sent';
    if (kind === 'sent') keep({ kind, at: queue.now, packet });
    else if (kept.has(packet)) scene.happenings.push({ kind, at: queue.now, packet });
  };
  return scene;
}
