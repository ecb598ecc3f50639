// Output streams and exit codes of command lines, against an in-process server.

import { spawnSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { Player } from '@corral/sim';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { contextsFile, home } from '../../../packages/cli/src/connection/contexts.ts';
import { cliReference } from '../../../packages/cli/src/reference.ts';
import { corralBesideServer } from './corral.ts';
import { tempDir } from '../../harness/fixtures.ts';
import { corral as bin } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { until } from '../../harness/wait.ts';

const corral = corralBesideServer();

describe('corral', () => {
  it('creates, reads, changes and deletes nodes, with data on stdout and notices on stderr', async () => {
    expect(await corral(['create', '-p', '/t/a', 'one'])).toEqual({ code: 0, out: '/t/a\n', err: '' });
    expect(await corral(['get', '/t/a'])).toEqual({ code: 0, out: 'one', err: '' });
    expect(await corral(['set', '/t/a', '-', '--version', '0'], { stdin: 'two' })).toMatchObject({ code: 0, out: '' });
    expect(await corral(['set', '/t/a', '@file'])).toMatchObject({ code: 0, err: '/t/a has version 2 now\n' });
    expect((await corral(['get', '/t/a'])).out).toBe('content of file');
    expect((await corral(['ls', '/t'])).out).toBe('a\n');
    expect((await corral(['stat', '/t/a'])).out).toContain('dataVersion = 2\n');
    expect(await corral(['rm', '/t/a'])).toEqual({ code: 0, out: '', err: '' });
  });

  it('suggests the right name or parent for an unknown command', async () => {
    const errorOf = async (name: string): Promise<string> => (await corral([name])).err;
    expect(await errorOf('status')).toBe(
      "corral: unknown command 'status'\nuse corral cluster status or corral migrate status\n",
    );
    expect(await errorOf('delete')).toMatch(/^corral: unknown command 'delete'\nuse corral rm, or corral cli delete/);
    expect(await errorOf('verify')).toBe(
      "corral: unknown command 'verify'\nuse corral backup verify or corral log verify\n",
    );
    expect(await errorOf('metrics')).toBe("corral: unknown command 'metrics'\nuse corral mntr\n");
    expect(await errorOf('put')).toContain('use corral set');
    expect(await errorOf('craete')).toContain('(Did you mean create?)');
  });

  it('shows --version and examples in its help', async () => {
    expect((await corral(['--help'])).out).toMatch(/corral --version[^]*Examples:/);
  });

  it.each(['XDG_CONFIG_HOME', 'HOME'])('takes an empty %s as unset', (name) => {
    const env = { [name]: '' };
    if (name === 'HOME') vi.stubEnv(name, '');
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(contextsFile({ env })).toBe(join(home(), '.config', 'corral', 'contexts.json'));
    expect(isAbsolute(home())).toBe(true);
  });

  it('neither opens nor saves a context under an empty CORRAL_CONFIG', () => {
    const HOME = tempDir();
    const context = (args: string[], env = {}) =>
      spawnSync(process.execPath, [bin, 'context', ...args], { cwd: HOME, env: { HOME, ...env }, encoding: 'utf8' });
    context(['add', 'production', 'localhost:1']);
    expect(context(['ls']).stdout).toContain('production');
    expect(context(['ls'], { CORRAL_CONFIG: '' })).toMatchObject({ status: 0, stdout: '' });
    const refusal = { status: 2, stderr: expect.stringContaining('CORRAL_CONFIG is empty') };
    expect(context(['add', 'other', 'localhost:2'], { CORRAL_CONFIG: '' })).toMatchObject(refusal);
  });

  it.each(['constructor', 'toString', '__proto__'])(
    'does not find the inherited property %s in its lookup tables',
    async (word) => {
      const unknown = `corral: unknown command '${word}'\ncorral --help lists the commands\n`;
      expect(await corral([word])).toEqual({ code: 2, out: '', err: unknown });
      for (const line of [`cheat ${word}`, `explain ${word}`, `context use ${word}`, `ls / --context ${word}`])
        expect(await corral(line.split(' '))).toMatchObject({
          code: 2,
          out: '',
          err: expect.stringContaining(`"${word}"`),
        });
      const txn = await corral(['txn'], { stdin: `${word} /x` });
      expect(txn).toMatchObject({ code: 2, err: expect.stringContaining('is not an operation') });
    },
  );

  it('names the context or variable that chose an unreachable server', async () => {
    const server = `127.0.0.1:${await freePort()}`;
    await corral(['context', 'add', 'stopped', server]);
    onTestFinished(async () => void (await corral(['context', 'rm', 'stopped'])));
    const errorOf = async (line: string, CORRAL_SERVER = ''): Promise<string> =>
      (await corral(line.split(' '), { env: { CORRAL_SERVER } })).err;
    for (const line of ['get /a', 'get /a --context stopped', 'srvr', 'cluster status', 'ping'])
      expect.soft(await errorOf(line), line).toContain('--server is set by the context "stopped"');
    expect(await errorOf('get /a', server)).toContain('--server is set by CORRAL_SERVER');
    expect(await errorOf(`get /a --context stopped -s ${server}`)).not.toContain('is set by');
  });

  it('prints JSON with hex zxids, and base64 for what is not text', async () => {
    await corral(['create', '/j', 'text']);
    const found = JSON.parse((await corral(['get', '/j', '-o', 'json'])).out) as { stat: { czxid: string } };
    expect(found).toMatchObject({ path: '/j', data: 'text', encoding: 'utf8', stat: { version: 0 } });
    expect(found.stat.czxid).toMatch(/^0x[0-9a-f]+$/);
  });

  it('exits with the code of the error', async () => {
    await corral(['create', '-p', '/c/x/y']);
    const codes = async (...lines: string[]): Promise<number[]> => {
      const found: number[] = [];
      for (const line of lines) found.push((await corral(line.split(' '))).code);
      return found;
    };
    expect(await codes('get /none', 'stat /none', 'ls /none', 'rm /none')).toEqual([5, 5, 5, 5]);
    expect(await codes('create /c', 'rm /c', 'set /c x --version 7')).toEqual([6, 6, 6]);
    expect(await codes('get', 'nonsense', 'get relative', 'set /c x --version one', 'ls --timeout soon')).toEqual([
      2, 2, 2, 2, 2,
    ]);
    expect(await codes('ls -s 127.0.0.1:1', '--version', 'help', 'get --help')).toEqual([3, 0, 0, 0]);
    await corral(['create', '/locked', '', '--acl', 'readOnly']);
    expect(await codes('set /locked x')).toEqual([4]);
  });

  it('prints all errors in one format', async () => {
    for (const line of [
      'nonsense',
      'get',
      'ls --nonsense',
      'ls -o nonsense',
      'get relative',
      'get /none',
      'ls --timeout soon',
    ])
      expect((await corral(line.split(' '))).err, line).toMatch(/^corral: /);
  });

  it('takes data that begins with @ as a file, and with @@ as text', async () => {
    await corral(['create', '/at', '@@handle']);
    expect((await corral(['get', '/at'])).out).toBe('@handle');
    expect((await corral(['set', '/at', '@file'])).code).toBe(0);
    expect((await corral(['get', '/at'])).out).toBe('content of file');
  });

  it('counts and asks before it deletes more than one node', async () => {
    await corral(['create', '-p', '/d/a/b']);
    expect(await corral(['rm', '-r', '/d'])).toMatchObject({ code: 2, err: expect.stringContaining('3 nodes') });
    expect(await corral(['rm', '-r', '/d'], { tty: true, stdin: 'n\n' })).toMatchObject({ code: 0 });
    expect((await corral(['ls', '-R', '/d'])).out).toBe('/d/a\n/d/a/b\n');
    expect(await corral(['rm', '-r', '/d'], { tty: true, stdin: 'y\n' })).toMatchObject({ code: 0 });
    expect((await corral(['stat', '/d'])).code).toBe(5);
    expect((await corral(['rm', '-r', '-y', '/'])).code).toBe(2);
  });

  it('prints changes until it is interrupted', async () => {
    await corral(['create', '/w']);
    const controller = new AbortController();
    const lines: string[] = [];
    const onOut = (text: string): void => {
      lines.push(text);
      if (text.includes('deleted')) controller.abort();
    };
    let notices = '';
    const onErr = (text: string): void => void (notices += text);
    const watching = corral(['watch', '-R', '/w', '-o', 'ndjson'], { interrupted: controller.signal, onOut, onErr });
    await until(() => notices.includes('watching /w'));
    await corral(['create', '/w/a', 'on']);
    await until(() => lines.length > 0);
    await corral(['rm', '/w/a']);
    expect((await watching).code).toBe(0);
    const events = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(events[0]).toMatchObject({ type: 'created', path: '/w/a', data: 'on', version: 0 });
    expect(events.at(-1)).toMatchObject({ type: 'deleted', path: '/w/a' });
  });

  it('keeps an ephemeral node until it is interrupted', async () => {
    const controller = new AbortController();
    let seen = 0;
    const onOut = (): void => {
      void corral(['stat', '/e']).then(({ code }) => {
        seen = code;
        controller.abort();
      });
    };
    expect((await corral(['create', '/e', '-m', 'ephemeral'], { interrupted: controller.signal, onOut })).code).toBe(0);
    expect(seen).toBe(0);
    expect((await corral(['stat', '/e'])).code).toBe(5);
  });
});

describe('the help', () => {
  it('leads with the everyday commands, and leaves none ungrouped', async () => {
    const { out } = await corral(['--help']);
    const headings = out.match(/^\w[\w -]*:$/gm)!;
    expect(headings.slice(0, 2)).toEqual(['Options:', 'Everyday:']);
    expect(headings).not.toContain('Commands:');
    expect(out).toMatch(/^Everyday:\n {2}ls /m);
  });

  it.each([
    ['a pipe', false, 120],
    ['a terminal', true, 60],
  ])('names every command within 80 columns, in %s', async (_, screen, linesMax) => {
    const { out } = await corral(['--help'], { screen });
    const [rows, listed] = [out.split('\n'), out.slice(out.indexOf('Everyday:'), out.indexOf('corral COMMAND'))];
    const names = [...(await cliReference()).matchAll(/^### corral (\S+)$/gm)].map(([, name]) => name);
    const pattern = (name: string): RegExp => new RegExp(screen ? ` ${name}\\s` : `^  ${name}  +\\w`, 'm');
    expect(names.filter((name) => !pattern(name).test(listed))).toEqual([]);
    expect(rows.filter((row) => row.length > 80)).toEqual([]);
    expect(rows.length).toBeLessThan(linesMax);
  });

  it('shows examples for every command, with options that it has', async () => {
    const names = [...(await cliReference()).matchAll(/^### corral (.*)$/gm)].map(([, name]) => name);
    expect(names.length).toBeGreaterThan(70);
    // The shell prints the help of zkCli.
    for (const name of names.filter((one) => one !== 'cli')) {
      const { out } = await corral([...name.split(' '), '--help']);
      const [text, shown = ''] = out.split('Examples:\n');
      expect(shown, `corral ${name} --help`).toContain(`$ corral ${name.split(' ')[0]}`);
      if (text.includes('Commands:')) continue;
      // Options that belong to another command, are quoted, or follow the examples.
      const own = shown.split('\n\n')[0].replaceAll(/ -- .*| \| .*|"[^"]*"|'[^']*'/g, '');
      for (const [, option] of own.matchAll(/ (--?[a-z][a-z-]*)/g))
        expect(text, `${option} of corral ${name}`).toMatch(new RegExp(`(^|[ ,])${option}\\b`, 'm'));
    }
  });

  it('suggests the equivalent of a zkCli command', async () => {
    expect(await corral(['nonsense'])).toMatchObject({ code: 2, err: expect.stringContaining('--help lists') });
    expect((await corral(['queue', 'nonsense'])).err).toContain('corral queue --help lists its commands');
    const { code, err } = await corral(['deleteall', '/a']);
    expect({ code, err }).toMatchObject({ code: 2, err: expect.stringContaining('use corral rm -r,') });
  });
});

describe('a file that cannot be opened', () => {
  it('is a usage error, reported without the system call', async () => {
    expect(await corral(['export', '/', '-f', '/no/such/folder/x'])).toEqual({
      code: 2,
      out: '',
      err: 'corral: /no/such/folder/x: no such file or directory\n',
    });
  });
});

describe('output that cannot be written', () => {
  it('prints one line and exits with 1', () => {
    const onlyRead = openSync(bin, 'r');
    onTestFinished(() => closeSync(onlyRead));
    const { status, stderr } = spawnSync(process.execPath, [bin, 'explain'], { stdio: ['ignore', onlyRead, 'pipe'] });
    expect({ status, err: stderr.toString() }).toEqual({
      status: 1,
      err: expect.stringMatching(/^corral: cannot write to standard output: .*\n$/) as string,
    });
  });
});

describe('corral sim', () => {
  it('runs a seed and prints one deterministic line', async () => {
    const first = await corral(['sim', '--seed', '1']);
    expect(first.code).toBe(0);
    expect(first.out).toMatch(/^seed=1 tier=small verdict=pass trace=[0-9a-f]{16} .*knobs=.*voters=\d+,.*\n$/);
    expect(await corral(['sim', '--seed', '1'])).toEqual(first);
  });

  it('logs every server with --verbose', async () => {
    const { out } = await corral(['sim', '--seed', '1', '--verbose']);
    expect(out).toMatch(/^\d+ [ABC] info leading: established/m);
  });

  it('runs and undoes typed statements', async () => {
    const stdin = ['elect C', 'state', 'cut C|AB', '', 'elct B', 'back 2', 'elect C', 'quit', 'state'].join('\n');
    const { code, out, err } = await corral(['sim', '--play'], { stdin });
    expect({ code, err }).toMatchObject({
      code: 0,
      err: expect.stringMatching(/^there is no command "elct"/) as string,
    });
    const [, elected, state, , next, , back, again, quit] = out.split(/^> /m);
    expect(elected).toContain('    C leads epoch 1\n');
    expect(next).toMatch(/^\n {4}[ABC] looks for a leader\n$/);
    expect(back.slice('back 2'.length)).toBe(state.slice('state'.length));
    expect(again).toBe('elect C\n'); // C already leads
    expect(quit).toBe('quit\n');
  });

  it('plays a link of the explorer, and prints its trace hash', async () => {
    const play = (link: string) => corral(['sim', '--scenario', `http://127.0.0.1:8080/ui/#/explorer?${link}`]);
    const player = new Player();
    player.load('boot A B C; step 50 of settle; kill C');
    expect(await play('scenario=boot+A+B+C;step+50+of+settle;kill+C')).toEqual({
      code: 0,
      out: expect.stringContaining('> kill C\n    C is killed\n') as string,
      err: `trace hash ${player.view().state.trace}\n`,
    });
    expect((await play('scenario=boot+A;run+99999999s')).err).toContain('a number is at most');
    expect((await play('scenario=boot+A;puts+60000;puts+60000')).err).toContain('has 120000 writes');
    expect(await play('lesson=write')).toMatchObject({
      code: 2,
      err: expect.stringContaining('no scenario') as string,
    });
  });

  it('rejects a non-numeric seed and an unknown knob', async () => {
    for (const words of ['--seed x', '--seed 1 --scenario a', '--play --shrink', '--seed 1 -o json'])
      expect((await corral(['sim', ...words.split(' ')])).code, words).toBe(2);
    expect((await corral(['sim', '--seed', '1', '--only', 'bogus'])).err).toContain(
      'did not happen in this run: bogus',
    );
    expect((await corral(['sim', '--seed', '1', '--knobs', 'voters=0'])).err).toContain('a whole number from 1 up');
    const { code, err } = await corral(['sim', '--seed', '1', '--knobs', 'voter=3']);
    expect({ code, err }).toEqual({
      code: 2,
      err: expect.stringMatching(/^corral: no such knob: voter=3; the knobs are .*voters/),
    });
  });
});
