// Renders a sequence diagram as one self-contained HTML file with a step slider, in English or Chinese as the browser
// prefers. Its Content Security Policy allows only the inline script in this file.

import { createHash } from 'node:crypto';
import { inChinese, inEnglish, phaseName } from './diagram.ts';
import type { Diagram, Localize, Step } from './diagram.ts';
import { drawHead, drawSteps, drawingStyle, headHeight, heightOf, markup, widthOf } from './svg.ts';

/** Maximum lengths of the displayed texts, in characters. */
const titleMax = 200;
const statementMax = 80;
const remarkMax = 2000;
const captionMax = 400;

const style = `${drawingStyle}
@media (prefers-color-scheme: dark) { :root { --paper: #12161c; --shade: #222a35; --rule: #3b4756; --ink: #e1e7ee;
  --faint: #9fadbc; --prepare: #79b8ff; --accept: #ffb46e; --decide: #7bd99a; --epoch: #d2b0ff } }
html { color-scheme: light dark; background: var(--paper); color: var(--ink); font: 15px/1.5 system-ui, sans-serif }
main { position: fixed; inset: 0; display: flex; flex-direction: column; max-width: 100rem; margin: auto; padding: 1rem }
h1 { margin: 0; font-size: 1.3rem } p { margin: 0.3rem 0 } h1, p, output { overflow-wrap: anywhere }
#about { flex: none; max-height: 30vh; overflow: auto } #about p { color: var(--faint) }
#controls { display: flex; gap: 0.5rem; margin: 0.5rem 0 } input { flex: 1; min-width: 0 } button { font: inherit }
output { flex: none; height: 3em; overflow: hidden }
#panes { display: flex; gap: 0.75rem; min-height: 0 }
nav { flex: none; width: 12rem; overflow: auto } nav:empty { display: none } @media (max-width: 60rem) { nav { display: none } }
nav button { display: block; width: 100%; padding: 0.2rem 0.5rem; border: 0; border-radius: 5px; background: none; color: var(--faint);
  font: 13px/1.5 ui-monospace, monospace; text-align: left; overflow-wrap: anywhere; cursor: pointer }
nav [aria-current="true"] { background: var(--shade); color: var(--ink); font-weight: 600 }
#drawing { flex: 1; overflow: auto; border: 1px solid var(--rule); border-radius: 8px; scroll-padding: 5rem 0 }
svg { display: block; margin: auto } #head { position: sticky; top: 0; background: var(--paper) }
.election .arrow { stroke-width: 1; stroke-opacity: 0.5 } .election .label { font-weight: 400 }
.step { cursor: pointer } .current ~ .step { opacity: 0.25 } .current .arrow { stroke-width: 3; stroke-opacity: 1 }`;

const script = `
if (navigator.language.startsWith('zh')) {
  document.querySelector('main').replaceWith(document.querySelector('template').content);
  document.documentElement.lang = 'zh-CN';
  document.title = document.querySelector('h1').textContent;
}
const steps = [...document.querySelectorAll('.step')];
const captions = document.querySelectorAll('#captions li');
const statements = [...document.querySelectorAll('nav button')];
const drawing = document.querySelector('#drawing');
const slider = document.querySelector('input');
function show(number, block = 'nearest') {
  slider.value = number;
  const at = slider.value - 1;
  document.querySelector('.current')?.classList.remove('current');
  steps[at]?.classList.add('current');
  // Scroll only vertically: scrollIntoView would also jump to the far right of a narrow window.
  const { scrollLeft } = drawing;
  if (block) steps[at]?.lastElementChild.scrollIntoView({ block });
  drawing.scrollLeft = scrollLeft;
  const statement = statements.findLast((button) => button.value <= at + 1);
  for (const button of statements) button.ariaCurrent = button === statement;
  statement?.scrollIntoView({ block: 'nearest' });
  document.querySelector('output').value = steps[at] ? slider.value + ' / ' + steps.length + ' · ' + captions[at].textContent : '';
}
slider.oninput = () => show(slider.value);
document.querySelector('#back').onclick = () => show(slider.value - 1);
document.querySelector('#next').onclick = () => show(Number(slider.value) + 1);
steps.forEach((step, at) => (step.onclick = () => show(at + 1, null)));
for (const button of statements) button.onclick = () => show(button.value, 'start');
show(slider.defaultValue, 'end');
`;

function captionOf(
  { time, lane, text, phase, arrows, detail }: Step,
  lanes: readonly string[],
  localize: Localize,
): string {
  const fates = { lost: localize(' (lost)', '（已丢失）'), 'under way': localize(' (under way)', '（在途中）') };
  const receivers = arrows.map(({ to, arrival }) => lanes[to] + (typeof arrival === 'string' ? fates[arrival] : ''));
  const actors =
    lane === undefined
      ? localize('scenario', '场景')
      : lanes[lane] + (arrows.length > 0 ? ` → ${receivers.join(', ')}` : '');
  return [time, phase && phaseName(phase, localize), `${actors}: ${text}`, detail].filter(Boolean).join(' · ');
}

function mainOf(diagram: Diagram, localize: Localize): string {
  const { title, remarks, lanes, steps, opening = steps.length - 1 } = diagram;
  const width = widthOf(diagram);
  const legend = [
    ['prepare', localize('The leader proposes a write.', 'Leader 发出提案。')],
    ['accept', localize('A server has it on its disk.', '服务器已把它存到磁盘。')],
    ['decide', localize('A quorum has logged it, so it is committed.', '已达到法定人数，绝不会再撤回。')],
  ] as const;
  const statements = steps.map(({ lane, text }, at) =>
    lane === undefined ? `<button value="${at + 1}">${markup(text, statementMax)}</button>` : '',
  );
  return `<main>
<div id="about" tabindex="0"><h1>${markup(title, titleMax)}</h1>${remarks.map((remark) => `<p>${markup(remark, remarkMax)}</p>`).join('')}</div>
<p>${legend.map(([phase, meaning]) => `<b class="${phase}">● ${phaseName(phase, localize)}</b> ${meaning}`).join('\n')}</p>
<div id="controls"><button id="back">${localize('Back', '上一步')}</button>
<input type="range" min="1" max="${steps.length}" value="${opening + 1}" aria-label="${localize('Step', '步骤')}">
<button id="next">${localize('Next', '下一步')}</button></div>
<output></output>
<div id="panes">
<nav aria-label="${localize('Statements', '语句')}">${statements.join('')}</nav>
<div id="drawing" tabindex="0">
<svg id="head" width="${width}" height="${headHeight}" aria-hidden="true">${drawHead(diagram)}</svg>
<svg width="${width}" height="${heightOf(diagram)}" role="img" aria-label="${localize('Sequence diagram; the slider describes each step', '时序图；滑块会说明每一步')}">
${drawSteps(diagram, localize)}
</svg>
</div>
</div>
<ol id="captions" hidden>${steps.map((step) => `<li>${markup(captionOf(step, lanes, localize), captionMax)}</li>`).join('\n')}</ol>
</main>`;
}

/** Renders a standalone HTML page that contains the diagram once for each supported language. */
export function diagramPage(diagramIn: (localize: Localize) => Diagram): string {
  const english = diagramIn(inEnglish);
  const scriptHash = createHash('sha256').update(script).digest('base64');
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-${scriptHash}'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${markup(english.title, titleMax)}</title>
<style>${style}</style>
${mainOf(english, inEnglish)}
<template>${mainOf(diagramIn(inChinese), inChinese)}</template>
<script>${script}</script>
</html>
`;
}
