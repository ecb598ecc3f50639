// How fast the explorer's simulator steps and rewinds, on one core. The run is three servers with a client that writes. Every
// step includes the view that the page gets, copied as a worker copies it. Times are CPU times. Nothing fails for being slow.
//
//   npm run bench -- explorer [--events 20000] [--rewind 10000]

import { Player } from '@corral/sim';
import { optionsOf } from './common/options.ts';

const { events, rewind: distance } = optionsOf(import.meta.url, { events: 20_000, rewind: 10_000 });

function cpuMs(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

/** Simulator events between writes, heartbeats included. */
const eventsPerWrite = 50;
const player = new Player();
const look = () => structuredClone(player.view());
const report = (what: string, figure: string) => console.log(`${what.padEnd(64)}${figure}`);
const rate = (count: number, ms: number) => `${Math.round((1000 * count) / ms)} events/s`;

/** Advances by `count` events while a client keeps writing. */
function play(goal: 'event' | 'beat', count: number): void {
  let nextWrite = 0;
  for (let view = look(); view.state.events < count; view = look()) {
    if (view.state.events >= nextWrite) {
      const problem = player.do('ask put x=1 @A');
      if (problem !== undefined) throw new Error(problem);
      nextWrite = view.state.events + eventsPerWrite;
    }
    player.advance(goal);
  }
}

const start = 'boot A B C; settle; connect @A';
for (const goal of ['event', 'beat'] as const) {
  player.load(start);
  const ms = cpuMs(() => play(goal, events));
  report(goal === 'event' ? 'stepping, a view for every event' : 'playing, a view for every frame', rate(events, ms));
}
const back = Math.max(0, player.view().head - distance);
const rewindMs = cpuMs(() => {
  player.seek(back);
  look();
});
report(`rewinding ${distance} events`, `${rewindMs.toFixed(1)} ms`);
const replayMs = cpuMs(() => {
  player.do('kill C');
  look();
});
report(`acting there, which plays the first ${back} events again`, `${replayMs.toFixed(1)} ms`);
