// npm run bench -- trace-picture: starts three servers, traces writes at a follower, and draws the one of median length as
// trace.svg and trace.zh-CN.svg in the directory --out (docs/guide/images).

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ensemble } from '../../tests/harness/ensemble.ts';
import { asset } from '../../tests/harness/places.ts';
import { Wire, body, op } from '../../tests/harness/wire/wire.ts';
import { Receiver } from '../../tests/integration/tracing/receiver.ts';
import type { Received } from '../../tests/integration/tracing/receiver.ts';
import { optionsOf } from './common/options.ts';
import { scratchDir } from './common/scratch.ts';

const languages = {
  'trace.svg': {
    title: 'The trace of one write on three servers',
    server: 'Server',
    roles: ['follower, serves the client', 'leader', 'follower'],
    accepted: 'the leader receives the ACK of this server',
  },
  'trace.zh-CN.svg': {
    title: '一次写入在三台服务器上的 trace',
    server: '服务器',
    roles: ['Follower，客户端连在这里', 'Leader', 'Follower'],
    accepted: 'Leader 收到这台服务器的 ACK',
  },
};

const order = ['setData', 'receive', 'forward', 'prepare', 'propose', 'accept', 'append', 'decide', 'apply', 'reply'];
const colors: Readonly<Record<string, string>> = {
  prepare: '#0b5cad',
  propose: '#0b5cad',
  accept: '#b44d00',
  append: '#e0a070',
  decide: '#1b7f3b',
};
const [width, left, right, rowHeight] = [790, 130, 696, 22];

/** `servers`: the client's, the leader, the other follower. */
function draw(trace: readonly Received[], servers: readonly number[], words: (typeof languages)['trace.svg']): string {
  const start = Math.min(...trace.map((span) => span.start));
  const total = Math.max(...trace.map((span) => span.end)) - start;
  const x = (at: number): number => Math.round((left + ((at - start) / total) * (right - left)) * 10) / 10;
  const shapes: string[] = [];
  const text = (at: number, y: number, style: string, content: string): void =>
    void shapes.push(`<text x="${at}" y="${y}" class="${style}">${content}</text>`);
  const mark = (at: number, y: number, label: string): void => {
    shapes.push(`<circle cx="${at}" cy="${y - 5}" r="8" fill="#fff" stroke="#1b7f3b" stroke-width="1.5"/>`);
    text(at, y - 1, 'small middle', label);
  };
  let y = 28;
  for (const [place, sid] of servers.entries()) {
    y += rowHeight + 6;
    shapes.push(`<rect x="8" y="${y - 16}" width="${width - 16}" height="${rowHeight}" fill="#eef2f6"/>`);
    text(14, y, 'head', `${words.server} ${sid} · ${words.roles[place]}`);
    const own = trace.filter(({ server }) => server === sid);
    for (const span of own.toSorted((a, b) => order.indexOf(a.name) - order.indexOf(b.name))) {
      y += rowHeight;
      text(span.parentId === '' ? 14 : span.name === 'append' ? 46 : 30, y, 'code', span.name);
      const length = Math.max(2, x(span.end) - x(span.start)).toFixed(1);
      const fill = colors[span.name] ?? '#7b8794';
      shapes.push(`<rect x="${x(span.start)}" y="${y - 11}" width="${length}" height="12" rx="2" fill="${fill}"/>`);
      text(width - 14, y, 'small end', `${(span.end - span.start).toFixed(3)} ms`);
      for (const { at, attributes } of span.events) mark(x(at), y, String(attributes['zookeeper.server.id']));
    }
  }
  const step = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50].find((one) => total / one < 9) ?? total;
  for (let ms = 0; ms <= total; ms += step) {
    shapes.unshift(`<path d="M${x(start + ms)} 30V${y + 8}" stroke="#dde3ea"/>`);
    text(x(start + ms), 22, 'small middle', `${Number(ms.toFixed(1))} ms`);
  }
  mark(left + 8, y + 32, 'n');
  text(left + 24, y + 31, 'small', words.accepted);
  return framed(shapes, y + 46, words.title);
}

const framed = (shapes: readonly string[], height: number, title: string): string =>
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-label="${title}">
  <style>
    text { font: 14px system-ui, "Segoe UI", "Noto Sans CJK SC", "PingFang SC", "Microsoft YaHei", sans-serif; fill: #1f2933 }
    .small { font-size: 12px; fill: #52606d }
    .head { font-weight: 600 }
    .code { font-family: ui-monospace, Menlo, Consolas, monospace; font-size: 13px }
    .middle { text-anchor: middle }
    .end { text-anchor: end }
  </style>
  <rect width="${width}" height="${height}" fill="#fff"/>
  ${shapes.join('\n  ')}
</svg>
`;

const { out } = optionsOf(import.meta.url, { out: asset('docs/guide/images') });
const receiver = await Receiver.start();
const settings = { 'otel.endpoint': receiver.url, 'otel.sampleRate': 1, 'otel.tracesPerSecond': 10_000 };
const ensemble = await Ensemble.prepare(3, { dir: scratchDir(), settings });
await ensemble.start();
const leader = await ensemble.leader();
const [origin, other] = ensemble.others(leader);
const wire = await Wire.open(origin.port);
await wire.call(op.create, body.create('/app', null));
// Warm up the JIT.
for (let i = 0; i < 600; i++) await wire.call(op.setData, body.setData('/app', Buffer.from('v')));
await wire.close();
await ensemble.stop('SIGTERM');
const writes = receiver.spans.filter(({ name }) => name === 'setData').slice(-101);
const median = writes.sort((a, b) => a.end - a.start - (b.end - b.start))[50];
const trace = await receiver.trace((span) => span === median, 3);
for (const [name, words] of Object.entries(languages)) {
  const file = join(out, name);
  writeFileSync(file, draw(trace, [origin.sid, leader.sid, other.sid], words));
  console.log(file);
}
