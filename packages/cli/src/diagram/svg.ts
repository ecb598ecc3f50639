// Draws a diagram as SVG. Time runs downwards, one row for each step, so labels never overlap however dense the traffic is.

import { sanitize, oneLine } from '../lib/terminal.ts';
import { phaseName } from './diagram.ts';
import type { Arrow, Diagram, Localize, Step } from './diagram.ts';

const timeWidth = 70;
const laneWidth = 170;
const phaseWidth = 100;
const rowHeight = 34;
export const headHeight = 48;
/** Maximum lengths of the drawn texts, in characters. */
const labelMax = 40;
const laneNameMax = 16;

/** Truncates text and escapes it for HTML and SVG, including control characters. */
export function markup(text: string, lengthMax: number): string {
  const shown = sanitize(oneLine(text));
  const cut = shown.length > lengthMax ? `${shown.slice(0, lengthMax - 1)}…` : shown;
  return cut.replaceAll(/[&<>"]/g, (char) => `&#${char.charCodeAt(0)};`);
}

export const drawingStyle = `
:root { --paper: #fff; --shade: #f1f4f8; --rule: #c5ced8; --ink: #1f2933; --faint: #52606d;
  --prepare: #0b5cad; --accept: #b44d00; --decide: #17753a; --epoch: #6f35c2 }
svg { color: var(--faint); font: 13px system-ui, "Segoe UI", "PingFang SC", "Microsoft YaHei", "Noto Sans CJK SC", sans-serif }
text { fill: currentColor; stroke: var(--paper); stroke-width: 4px; stroke-linejoin: round; paint-order: stroke }
.prepare { color: var(--prepare) } .accept { color: var(--accept) } .decide { color: var(--decide) }
.discovery, .synchronisation { color: var(--epoch) }
.label { font-weight: 600 } .note { color: var(--ink); font-style: italic } .time { fill: var(--faint); font-size: 11px; font-style: normal }
.middle { text-anchor: middle } .end { text-anchor: end }
.box { fill: var(--shade) } .lane { stroke: var(--rule); stroke-width: 2 }
.boxed { fill: var(--ink); stroke: none; font-weight: 600 }
.arrow { fill: none; stroke: currentColor; stroke-width: 1.7 } .dashed { stroke-dasharray: 4 3 } .tip { fill: currentColor }`;

export const widthOf = ({ lanes }: Diagram): number => timeWidth + Math.max(2, lanes.length) * laneWidth + phaseWidth;
export const heightOf = ({ steps }: Diagram): number => (steps.length + 1) * rowHeight;
const xOf = (lane: number): number => timeWidth + (lane + 0.5) * laneWidth;
const yOf = (step: number): number => Math.round((step + 0.8) * rowHeight);

/** Draws the header of the sequence diagram: the server or client name above each lane. */
export const drawHead = ({ lanes }: Diagram): string =>
  lanes
    .map(
      (name, lane) =>
        `<rect class="box" x="${xOf(lane) - 72}" y="12" width="144" height="32" rx="8"/>` +
        `<text class="boxed middle" x="${xOf(lane)}" y="33">${markup(name, laneNameMax)}</text>`,
    )
    .join('\n');

/** Draws the sequence diagram's lanes and steps as SVG. Each step is a group with the CSS class `step`. */
export function drawSteps(diagram: Diagram, localize: Localize): string {
  const { lanes, steps } = diagram;
  const width = widthOf(diagram);
  const lines = lanes.map((_, lane) => `<path class="lane" d="M${xOf(lane)} 0V${heightOf(diagram)}"/>`);
  const rows = steps.map((step, at) => {
    const { time, phase } = step;
    const y = yOf(at);
    const parts = [
      time === steps[at - 1]?.time ? '' : `<text class="time end" x="${timeWidth - 6}" y="${y + 4}">${time}</text>`,
      ...step.arrows.map((arrow) => drawArrow(step.lane!, at, arrow)),
      drawLabel(step, y, diagram),
      phase === undefined
        ? ''
        : `<text class="end" x="${width - 14}" y="${y + 4}">${phaseName(phase, localize)}</text>`,
    ];
    return `<g class="step ${phase ?? 'note'}">${parts.join('')}</g>`;
  });
  return [...lines, ...rows].join('\n');
}

function drawLabel({ lane, text, arrows }: Step, y: number, diagram: Diagram): string {
  if (lane === undefined) {
    const width = widthOf(diagram) - timeWidth - 8;
    const box = `<rect class="box" x="${timeWidth}" y="${y - 12}" width="${width}" height="22" rx="5"/>`;
    return `${box}<text class="boxed" x="${timeWidth + 10}" y="${y + 4}">${markup(text, Math.floor(width / 9))}</text>`;
  }
  const x = xOf(lane);
  const goesLeft =
    arrows.length > 0 ? arrows.every(({ to }) => to < lane) : lane > 0 && lane === diagram.lanes.length - 1;
  const location = `class="label${goesLeft ? ' end' : ''}" x="${x + (goesLeft ? -9 : 9)}" y="${y + (arrows.length > 0 ? -5 : 4)}"`;
  return `<circle class="tip" cx="${x}" cy="${y}" r="4"/><text ${location}>${markup(text, labelMax)}</text>`;
}

function drawArrow(from: number, step: number, { to, arrival }: Arrow): string {
  const [x, y] = [xOf(from), yOf(step)];
  if (typeof arrival === 'string') {
    const end = xOf(to) - Math.sign(to - from) * 40;
    const cross = arrival === 'lost' ? `<path class="arrow" d="M${end - 5} ${y + 7}l10 10m0 -10l-10 10"/>` : '';
    return `<path class="arrow dashed" d="M${x} ${y}L${end} ${y + 12}"/>${cross}`;
  }
  const [endX, endY] = [xOf(to), yOf(arrival + 0.45)];
  const degrees = Math.round((Math.atan2(endY - y, endX - x) * 180) / Math.PI);
  const tip = `<path class="tip" d="M0 0l-10 -4v8z" transform="translate(${endX} ${endY}) rotate(${degrees})"/>`;
  return `<path class="arrow" d="M${x} ${y}L${endX} ${endY}"/>${tip}`;
}

/** Renders a diagram as a standalone SVG file. */
export function diagramPicture(diagram: Diagram, localize: Localize): string {
  const [width, height] = [widthOf(diagram), headHeight + heightOf(diagram)];
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-label="${markup(diagram.title, 200)}">
<style>${drawingStyle}</style>
<rect width="${width}" height="${height}" fill="#fff"/>
${drawHead(diagram)}
<g transform="translate(0 ${headHeight - 4})">
${drawSteps(diagram, localize)}
</g>
</svg>
`;
}
