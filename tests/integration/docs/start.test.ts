// The first command of the README, and the commands that it suggests.

import { execFile, spawn } from 'node:child_process';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../harness/ports.ts';
import { tempDir } from '../../harness/fixtures.ts';
import { root } from '../../harness/places.ts';
import { start, stop } from '../../harness/process.ts';
import { until } from '../../harness/wait.ts';
import { launch } from '../cli/ensemble-script.ts';
import { undoAsInReadme } from '../cli/history/readme.ts';

test('`npm start` prints the server addresses and suggests working commands', async () => {
  const [client, admin] = await freePorts(2);
  const args = ['--client-port', `${client}`, '--admin-port', `${admin}`, '--data-dir', tempDir()];
  const started = spawn(process.execPath, [join(root, 'tools/start.mjs'), ...args], { cwd: root });
  const ended = new Promise((resolve) => started.once('close', resolve));
  try {
    let output = '';
    for await (const chunk of started.stdout) {
      output += String(chunk);
      if (output.includes(' get /hello\n')) break;
    }
    expect(output).toContain(`clients   127.0.0.1:${client} `);
    expect(output).toContain('--client-address 0.0.0.0');
    expect(output).toContain(`http://127.0.0.1:${admin}/commands`);
    expect(output).toContain(`http://127.0.0.1:${admin}/ui/`);
    expect(output).toContain('read-only');
    const advised = output.split('\n').filter((line) => line.startsWith('  node_modules/.bin/corral '));
    const answers: string[] = [];
    for (const line of advised) {
      const [command, ...words] = line.trim().split(' ');
      answers.push((await promisify(execFile)(command, words, { cwd: root })).stdout.trim());
    }
    expect(answers).toEqual(['/hello', 'world']);
  } finally {
    started.kill('SIGTERM');
    await ended;
  }
});

test('with port 8080 taken, `npm start` has a console, and undo works', async () => {
  const other = createServer((socket) => socket.destroy());
  // If another program has the port, it is taken too.
  await new Promise<unknown>((resolve) =>
    other
      .on('error', resolve)
      .on('listening', () => resolve(null))
      .listen(8080, '127.0.0.1'),
  );
  onTestFinished(() => void other.close());
  const [port] = await freePorts(1);
  const args = ['--client-address', '127.0.0.1', '--client-port', `${port}`, '--data-dir', tempDir()];
  const started = start(process.execPath, [join(root, 'tools/start.mjs'), ...args]);
  onTestFinished(() => stop(started));
  let output = '';
  started.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  await until(() => output.includes(' get /hello\n') || started.exitCode !== null);
  expect(output).toMatch(/console +http/);
  await undoAsInReadme(`127.0.0.1:${port}`);
});

test('a second `npm start` advises its own port and data, and keeps the address', async () => {
  const [port, admin, otherPort, otherAdmin] = await freePorts(4);
  const script = [join(root, 'tools/start.mjs'), '--client-address', '127.0.0.1', '--data-dir', tempDir()];
  await launch([...script, '--client-port', `${port}`, '--admin-port', `${admin}`]).shows(/Corral is running/);
  // The first attempt meets the used port, and the second the locked directory.
  for (const client of [port, otherPort]) {
    const second = launch([...script, '--client-port', `${client}`, '--admin-port', `${otherAdmin}`]);
    await second.shows(/npm start -- --client-port (\d+) --data-dir data\/\1 --client-address 127\.0\.0\.1\n/);
  }
});
