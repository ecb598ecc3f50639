// Playback controls of the simulation: play, step, and the scrubber.

import type { View } from '@corral/sim';
import { t } from '../strings/explorer.ts';
import type { Run } from './run.ts';
import { timeOf } from './words.ts';

const shapes = {
  toStart: 'M5 5h2v14H5zM13 12l7-6v12zM7 12l7-6v12z',
  back: 'M6 5h2.5v14H6zM9 12l10-7v14z',
  play: 'M7 4l13 8-13 8z',
  pause: 'M6 5h4v14H6zM14 5h4v14h-4z',
  next: 'M15.5 5H18v14h-2.5zM15 12 5 5v14z',
};
const speeds = [0.5, 1, 2, 4, 16];

function Key({ name, onClick }: { readonly name: keyof typeof shapes; readonly onClick: () => unknown }) {
  return (
    <button
      class={name === 'play' || name === 'pause' ? 'key main' : 'key'}
      aria-label={t[name]}
      title={t[name]}
      onClick={onClick}
    >
      <svg viewBox="0 0 24 24" aria-hidden="true">
        <path d={shapes[name]} />
      </svg>
    </button>
  );
}

export function Transport({ run, view: { moment, head, state } }: { readonly run: Run; readonly view: View }) {
  const isMoving = run.pace.value === 'playing' || run.pace.value === 'finishing';
  const position = `${timeOf(state.now)} · ${t.event(state.events)}`;
  return (
    <div class="transport" role="group" aria-label={t.time}>
      <div class="keys">
        <Key name="toStart" onClick={() => void run.seek(0)} />
        <Key name="back" onClick={() => void run.back()} />
        <Key name={isMoving ? 'pause' : 'play'} onClick={() => (isMoving ? run.pause() : run.play())} />
        <Key name="next" onClick={() => void run.advance('change')} />
        <select
          aria-label={t.speed}
          title={t.speed}
          value={run.speed.value}
          onChange={(event) => (run.speed.value = Number(event.currentTarget.value))}
        >
          {speeds.map((speed) => (
            <option key={speed} value={speed}>{`${speed}×`}</option>
          ))}
        </select>
      </div>
      <div class="scrubber">
        <input
          type="range"
          min={0}
          max={head}
          value={moment}
          aria-label={t.moment}
          aria-valuetext={position}
          onInput={(event) => void run.seek(event.currentTarget.valueAsNumber)}
        />
        <span class="position">{position}</span>
      </div>
    </div>
  );
}
