// Builds the sequence diagram of a recorded simulator scenario.

import type { Happening, Recording, WirePacket } from '@corral/sim';
import { inEnglish, lanesOf } from './diagram.ts';
import type { Arrow, Diagram, Step } from './diagram.ts';

/** Maximum number of steps to draw, which keeps the page's slider responsive. */
export const stepsMax = 2000;

interface OpenArrow {
  readonly to: number;
  arrival: Arrow['arrival'];
}
type OpenStep = Step & { readonly arrows: OpenArrow[] };

export function scenarioDiagram(title: string, recording: Recording, localize = inEnglish): Diagram {
  const { story, failure, ensembles, servers, happenings, omitted } = recording;
  const ends = happenings.flatMap((one) => (one.kind === 'sent' ? [one.packet.from, one.packet.to] : []));
  const nameOf = (name: string) =>
    `${servers.includes(name) ? localize('server', '服务器') : localize('client', '客户端')} ${name}`;
  const { lanes, laneOf } = lanesOf([...servers, ...ends].map(nameOf), localize);
  const remarks = [
    story,
    failure !== undefined && localize(`FAILED: ${failure}`, `失败：${failure}`),
    ensembles > 1 &&
      localize(
        `The scenario booted ${ensembles} ensembles. This is the last one.`,
        `场景启动了 ${ensembles} 个集群，图中是最后一个。`,
      ),
    omitted > 0 &&
      localize(
        `The scenario is too long to draw: the last ${omitted} packets and other steps are left out.`,
        `场景太长，省略了最后 ${omitted} 个数据包和其他步骤。`,
      ),
    localize(
      'Times are simulated. Heartbeats and housekeeping are not drawn. A dashed packet has not arrived by the last statement; one with a cross is lost.',
      '时间是模拟的。图中不画心跳和杂务数据包。虚线表示数据包到最后一条语句时仍未到达，带叉的表示已丢失。',
    ),
  ];
  const steps = stepsOf(happenings, (name) => laneOf(nameOf(name)));
  return {
    title,
    remarks: remarks.flatMap((remark) => remark || []),
    lanes,
    steps,
    opening: failure === undefined ? firstWriteIn(steps) : undefined,
  };
}

/** Finds the step that commits the first znode write. The diagram opens there, past the election and session setup. */
function firstWriteIn(steps: readonly Step[]): number | undefined {
  const zxidOf = ({ text }: Step): string => text.split(' ')[1];
  const writes = new Set(
    steps.filter(({ phase, text }) => phase === 'prepare' && !text.endsWith('Session')).map(zxidOf),
  );
  const at = steps.findIndex((step) => step.phase === 'decide' && writes.has(zxidOf(step)));
  return at < 0 ? undefined : at;
}

function stepsOf(happenings: readonly Happening[], laneOf: (name: string) => number): Step[] {
  const steps: OpenStep[] = [];
  const arrows = new Map<WirePacket, OpenArrow>();
  for (const one of happenings) {
    const time = `${Number(one.at.toFixed(1))} ms`;
    if (one.kind === 'statement') steps.push({ time, lane: undefined, text: one.text, arrows: [] });
    else if (one.kind === 'note') steps.push({ time, lane: laneOf(one.server), text: one.text, arrows: [] });
    else if (one.kind === 'delivered') arrows.get(one.packet)!.arrival = steps.length - 1;
    else if (one.kind === 'lost') arrows.get(one.packet)!.arrival = 'lost';
    else {
      const { from, to, name, summary, phase, fields } = one.packet;
      const arrow: OpenArrow = { to: laneOf(to), arrival: 'under way' };
      const detail = Object.entries(fields).map(([field, value]) => `${field}: ${value}`);
      const step = { time, lane: laneOf(from), text: `${name} ${summary}`.trim(), phase, detail: detail.join(', ') };
      // Draw a broadcast (one packet sent to several servers at once) as a single step of the diagram.
      const same = steps.findLast(({ lane, text }) => lane === step.lane && text === step.text);
      if (same?.time === time && same.arrows.every((other) => other.to !== arrow.to)) same.arrows.push(arrow);
      else steps.push({ ...step, arrows: [arrow] });
      arrows.set(one.packet, arrow);
    }
  }
  return steps;
}
