// The commands against Apache, which closes the connection on a request that is too large, and in 3.4 on an unknown one.

import { expect, test } from 'vitest';
import { startServer } from '../../../harness/fixtures.ts';
import { runLine } from '../../../integration/cli/corral.ts';
import { noAdmin } from '../../suite.ts';

const nodes = Array.from({ length: 100 }, (_, n) => ({ path: `/${n}/child`, data: 'x' }));
const files = { tree: JSON.stringify({ corral: 1, nodes }), big: 'x'.repeat(2e6) };

test.each(['apache', 'apache34'])('the commands write to %s', async (kind) => {
  const { connectString } = await startServer({ kind, settings: noAdmin });
  const corral = (line: string) => runLine(line.split(' '), { files }, { CORRAL_SERVER: connectString });
  for (const line of [
    'create -p /a/b x',
    'cli create /s x',
    'import tree /t',
    'cp -r /t /u',
    'sync -y /u /a',
    'mv -r -y /a /v',
    'diff /t /v',
    'rm -r -y /u',
  ]) {
    const { code, err } = await corral(line);
    expect(code, `${line}: ${err}`).toBe(0);
  }
  expect((await corral('count /v')).out).toBe('200\n');
  expect((await corral('set /v @big')).err).toContain('TooLarge');
});
