// Builds the sequence diagram of one write from a server's commit trace.

import type { Phase } from '@corral/sim';
import type { DecisionAnswer } from './decision.ts';
import { inEnglish, lanesOf } from '../../diagram/diagram.ts';
import type { Diagram } from '../../diagram/diagram.ts';

/** Maximum number of ACKs to draw from an untrusted commit trace: an ensemble has at most 255 servers. */
const acceptsMax = 255;

export function decisionDiagram(path: string, answer: DecisionAnswer, localize = inEnglish): Diagram {
  const { zxid, asked_server: asked, prepare, decide } = answer;
  const accept = answer.accept.slice(0, acceptsMax);
  const nameOf = (id: number): string => `${localize('server', '服务器')} ${JSON.stringify(id)}`;
  const ids = [prepare?.proposed_by ?? asked, ...accept.map((one) => one.accepted_by)];
  const { lanes, laneOf } = lanesOf(ids.map(nameOf), localize);
  // If the trace lacks the PROPOSAL, the leader is unknown, so draw no arrows to followers.
  const followers = prepare === null ? [] : lanes.map((_, lane) => lane).slice(1);

  const startedAt = Math.min(...[prepare, ...accept, decide].flatMap((one) => one?.at ?? []));
  const event = (
    when: { at: number; after_ms?: number | null },
    lane: number,
    to: number[],
    phase: Phase,
    text: string,
  ) => {
    // Prefer `after_ms`: the timestamp `at` has whole milliseconds, and a write often takes less than one.
    const ms = typeof when.after_ms === 'number' ? when.after_ms : when.at - startedAt;
    return { ms, lane, to, phase, text, detail: new Date(when.at).toISOString() };
  };
  const events = [
    ...(prepare === null ? [] : [event(prepare, 0, followers, 'prepare', `PROPOSAL ${zxid}`)]),
    ...accept.map((one) => {
      const lane = laneOf(nameOf(one.accepted_by));
      const to = followers.includes(lane) ? [0] : [];
      return event(
        one,
        lane,
        to,
        'accept',
        to.length > 0 ? localize('ACK: on its disk', 'ACK：已落盘') : localize('on its own disk', '自己已落盘'),
      );
    }),
    ...(decide === null
      ? []
      : [event(decide, 0, followers, 'decide', localize('COMMIT: a quorum has it', 'COMMIT：已达到法定人数'))]),
  ].sort((one, other) => one.ms - other.ms);

  const steps = events.map(({ ms, to, ...step }, index) => ({
    ...step,
    time: `+${Number(ms.toFixed(2))} ms`,
    arrows: to.map((lane) => ({ to: lane, arrival: index })),
  }));
  const remarks = [
    localize(
      `Transaction ${zxid}, as ${nameOf(asked)} saw it. It has not recorded when packets arrived at others, so arrows show only their direction.`,
      `${nameOf(asked)} 所见的事务 ${zxid}。它没有记录数据包到达其他服务器的时间，所以箭头只表示方向。`,
    ),
    ...(prepare === null ? [localize('The proposal is no longer on record.', '提案已不在记录中。')] : []),
    ...(decide === null
      ? [localize('Not committed, as far as this server knows.', '就这台服务器所知，该事务尚未提交。')]
      : []),
  ];
  return { title: localize(`The last write of ${path}`, `${path} 的最近一次写入`), remarks, lanes, steps };
}
