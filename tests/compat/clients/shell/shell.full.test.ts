// Apache's zkCli and `corral cli` get the same input. Their stdout, stderr, events and exit codes must be equal.

import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { beforeAll, describe, expect, test } from 'vitest';
import { startServer } from '../../../harness/fixtures.ts';
import { asset, corral } from '../../../harness/places.ts';
import { ended, start } from '../../../harness/process.ts';
import { Server } from '../../../harness/server.ts';
import type { Command } from '../../../harness/server.ts';
import { apacheUnderTest } from '../../../harness/tier.ts';
import { closeAfterSuite, noAdmin } from '../../suite.ts';
import { withArgs, zkCliProgram } from '../install.ts';
import { normal, withClosedEvent } from './normal.ts';
import type { Normal } from './normal.ts';

/** zkCli prints events on another thread. `sync` waits for that thread, so it comes before `printwatches` is switched. */
const script = readFileSync(asset('tests/compat/clients/shell/script.txt'), 'utf8');

const corralCli: Command = [process.execPath, [corral, 'cli']];

/** One command on the command line, after a node /one was made. */
const single = [
  'ls /',
  'get /one',
  'get /nope',
  'create /one x',
  'create one',
  'get',
  'get -z',
  'foo',
  'quit',
  'close',
  'history',
  'printwatches',
  'redo 1',
  'setquota -n x /one',
  'deleteall /zookeeper',
  'delete /one -v 99',
];

async function outputOf(
  shell: Command,
  { connectString }: Server,
  args: readonly string[],
  input = '',
): Promise<Normal> {
  const child = start(...withArgs(shell, '-server', connectString, ...args));
  child.stdin.on('error', () => {}).end(input);
  const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), ended(child)]);
  // Corral accepts the command `exit` of ZooKeeper 3.10, but has the help of 3.9.
  const shown = (printed: string) => (apacheUnderTest === 'apache310' ? printed.replaceAll('\texit \n', '') : printed);
  return normal({ out: shown(out), err: shown(err), code }, connectString);
}

describe.each(['apache', 'corral'])('on %s', (kind) => {
  const options = { kind, settings: noAdmin };
  let server: Server;
  beforeAll(async () => {
    server = await Server.start(options);
    await outputOf(corralCli, server, ['create', '/one', 'x']);
  });
  closeAfterSuite(() => server);

  test('the script, each time on an empty server', async () => {
    const expected = await outputOf(await zkCliProgram(), await startServer(options), [], script);
    expect(await outputOf(corralCli, await startServer(options), [], script)).toEqual(withClosedEvent(expected));
  });

  test.each(single)('%s, on the command line', async (command) => {
    const args = ['-waitforconnection', ...command.split(' ')];
    const expected = await outputOf(await zkCliProgram(), server, args);
    const closes = command === 'quit' || command === 'close';
    expect(await outputOf(corralCli, server, args)).toEqual(closes ? withClosedEvent(expected) : expected);
  });
});
