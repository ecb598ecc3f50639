// The explorer as a page of the console. Its worker is a file of the console's own origin, as the content security policy demands.

import { titles } from '../strings/frame.ts';
import { Explorer } from './explorer.tsx';
import { lessons } from './lessons/lessons.ts';
import './explorer.css';

const createWorker = () => new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });

export function ExplorerPage() {
  return (
    <div class="page">
      <Explorer createWorker={createWorker} lesson={lessons[0].id} prefix="#/explorer?">
        <h1>{titles.explorer}</h1>
      </Explorer>
    </div>
  );
}
