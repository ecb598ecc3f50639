import { readFileSync } from 'node:fs';
import { changes } from '@corral/client';
import { outcome, show } from './common.mjs';

async function resume(after) {
  for await (const event of changes([`http://${process.env.ADMIN}`], '/stream', { after, follow: false }))
    for (const { op, path, data, version } of event.changes ?? [])
      show(event.position, op, path, data && Buffer.from(data).toString(), version);
}
for (const name of process.argv.slice(2)) show(name, await outcome(resume(readFileSync(`${name}.position`, 'utf8'))));
