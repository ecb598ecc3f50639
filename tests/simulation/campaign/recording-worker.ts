// A campaign worker that also reports which functions of the core it has called.

import { recordCalls } from './calls.ts';

recordCalls();
await import('./worker.ts');
