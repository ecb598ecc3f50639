import { commandRows } from './commands.ts';
import { dataFileRows } from './files.ts';
import { queueRows } from './queues.ts';
import { recipeRows } from './recipes.ts';
import { routeRows } from './routes.ts';
import type { Rows } from './row.ts';

export const rows: Rows = { ...commandRows, ...dataFileRows, ...queueRows, ...routeRows, ...recipeRows };
