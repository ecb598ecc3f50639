// The option --html of `corral sim` and `corral trace`.

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { listening, suiteDir } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';

const corral = corralBesideServer();
const directory = suiteDir();

const files = { failing: '# A story.\nboot A B C\nelect C\nexpect x=1 in A\n' };

it('draws a scenario that fails, and still fails', async () => {
  const page = join(directory, 'failing.html');
  expect((await corral(['sim', '--scenario', 'failing', '--html', page], { files })).code).toBe(1);
  expect(readFileSync(page, 'utf8')).toMatch(/FAILED: line 4[^]*LEADERINFO/);
});

it('refuses --html without a scenario, and names a file that it cannot write', async () => {
  expect(await corral(['sim', '--seed', '1', '--html', join(directory, 'x')])).toMatchObject({ code: 2, out: '' });
  const page = join(directory, 'missing', 'x.html');
  expect((await corral(['sim', '--scenario', 'failing', '--html', page], { files })).err).toContain(page);
});

it('draws the commit trace from an AdminServer', async () => {
  const step = { at: 2, after_ms: 1 };
  const prepare = { proposed_by: 1, at: 1 };
  const answer = { zxid: '0x1', asked_server: 1, prepare, accept: [{ ...step, accepted_by: 2 }], decide: step };
  const admin = createServer((_, response) => response.end(JSON.stringify(answer)));
  const page = join(directory, 'trace.html');
  const address = await listening(admin);
  await corral(['create', '/<b>']);
  expect((await corral(['trace', '/<b>', '--admin', address, '--html', page])).code).toBe(0);
  expect(readFileSync(page, 'utf8')).toMatch(/write of \/&#60;b&#62;[^]*step prepare[^]*step accept[^]*step decide/);
});
