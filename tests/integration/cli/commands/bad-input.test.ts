// A command that refuses its input has changed nothing, and its dry run refuses the same input.

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { connect } from '@corral/client';
import { describe, expect, it } from 'vitest';
import { parseTreeSource } from '../../../../packages/cli/src/transfer/tree-source.ts';
import { tempDir } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';

const corral = corralBesideServer({ enforceQuota: true, extendedTypesEnabled: false });
const small = corralBesideServer({ 'jute.maxbuffer': 8192 });

type File = string | Uint8Array;
const exported = (...nodes: object[]): string =>
  JSON.stringify({ corral: 1, nodes: [{ path: '' }, { path: '/a', data: 'Café' }, ...nodes] });
const acl = (perms: string, scheme = 'world', id = 'anyone') => [{ scheme, id, perms }];
const many = (parent: string) => Array.from({ length: 150 }, (_, n) => ({ path: `${parent}/n${n}` }));
const succeeds = async (line: string, file: File = '') => {
  const { code, out, err } = await corral(line.split(' '), { files: { file } });
  expect(code, err).toBe(0);
  return out;
};

let targets = 0;
async function target(...setup: string[]): Promise<string> {
  const top = `/t${targets++}`;
  for (const line of ['create -p @/keep precious', ...setup]) await succeeds(line.replaceAll('@', top));
  return top;
}

async function refuses(top: string, lines: string[], file: File, cause: RegExp): Promise<void> {
  const before = await succeeds(`export ${top}`);
  for (const line of lines) {
    const { code, err } = await corral([...line.replaceAll('@', top).split(' '), '-y'], { files: { file } });
    expect(err, line).toMatch(cause);
    expect(code, line).not.toBe(0);
  }
  expect(await succeeds(`export ${top}`)).toBe(before);
}

describe('import and sync', () => {
  const lines = ['import file @ --prune --on-conflict overwrite', 'sync file @'].flatMap((line) => [
    `${line} -n`,
    line,
  ]);

  it.each<[string, File, RegExp, string[]?]>([
    ['a misspelled list', '{"corral":1,"Nodes":[{"path":""}]}', /"Nodes".*"nodes"/],
    ['only a header', '{"corral":1,"root":"/"}\n', /"nodes"/],
    ['a null list', '{"corral":1,"nodes":null}', /nodes/],
    ['a second list', '{"corral":1,"nodes":[],"Nodes":[{"path":"/keep"}]}', /"Nodes"/],
    ['a duplicate key', '{"corral":1,"nodes":[{"path":"/keep","path":"/b"}]}', /"path".*twice/],
    ['a later format', '{"corral":2,"nodes":[]}', /format 2/],
    ['a broken line', '{"corral":1}\n\n{"path":""}\n{"path"\n', /line 4/],
    ['wrong indentation', 'corral: 1\nnodes:\n- path: /keep\ndata: x\n', /"data"/],
    ['a YAML tag', 'corral: 1\nnodes:\n- path: /keep\n  data: !secret\n', /!secret/],
    ['a number as data', exported({ path: '/port', data: 80 }), /\/port/],
    ['Latin-1', Buffer.from(exported(), 'latin1'), /UTF-8/],
    ['half a character', exported({ path: '/z', data: '\ud800' }), /surrogate/],
    ['a huge node', exported({ path: '/z', data: 'x'.repeat(2e6) }), /TooLarge.*\/z/],
    ['an unknown scheme', exported(...many('/m'), { path: '/m/z', acl: acl('r', 'World') }), /InvalidAcl.*\/m\/z/],
    ['auth without a login', exported({ path: '/z', acl: acl('r', 'auth', '') }), /InvalidAcl/],
    ['a disabled node type', exported({ path: '/z', type: 'ttl', ttl: 5 }), /Unimplemented/],
    [
      'a new parent of another client',
      exported({ path: '/z', acl: acl('cdrwa', 'ip', '192.0.2.1') }, ...many('/z-'), { path: '/z/c' }),
      /NoAuth/,
    ],
    ['a read-only node', exported({ path: '/keep' }), /NoAuth/, ['acl set @/keep readOnly']],
    ['a forbidden delete', exported(), /NoAuth/, ['create @/keep/c x', 'acl set @/keep readOnly']],
  ])('change nothing given %s', async (_, file, cause, setup = []) => {
    await refuses(await target(...setup), lines, file, cause);
  });

  it.each([
    ['--nodes 9', exported(...many(''))],
    ['--bytes 15', exported({ path: '/z', data: '12345' })],
  ])('refuse to exceed a hard quota of %s only if it is enforced', async (limit, file) => {
    const quota = `quota set @ ${limit} --hard`;
    const top = await target(quota);
    const quotas = await succeeds('ls -R /zookeeper/quota');
    await refuses(top, lines, file, /QuotaExceeded.*has a hard quota/);
    expect(await succeeds('ls -R /zookeeper/quota')).toBe(quotas);
    for (const line of ['create -p @/keep precious', quota, 'import file @'])
      expect(await small(line.replace('@', top).split(' '), { files: { file } })).toMatchObject({ code: 0 });
  });

  it.each(['', 'zk://'])('respect a quota from below a chroot of "%s"', async (scheme) => {
    const top = await target('quota set @ --nodes 9 --hard');
    const line = `import file / -s ${scheme}127.0.0.1:${corral.port}@/keep/new`;
    await refuses(top, [`${line} -n`, line], exported(...many('')), /QuotaExceeded.*has a hard quota/);
  });

  it.each(['', '/zookeeper_limits', '/zookeeper_stats'])('warn of an unreadable quota%s', async (node) => {
    const top = await target('quota set @ --nodes 9 --hard', `acl set /zookeeper/quota@${node} world:anyone:a`);
    const { err } = await corral(['import', 'file', top, '-n'], { files: { file: exported(...many('')) } });
    await succeeds(`acl set /zookeeper/quota${top}${node} open`);
    expect(err).toContain(`quotas at and below ${top} cannot be read`);
  });

  it('respect the quota of a deleted node', async () => {
    const top = await target('quota set @/keep --nodes 2 --hard', 'rm @/keep');
    await refuses(top, lines, exported(...many('/keep')), /QuotaExceeded/);
  });

  it('use the bytes of a quota that an earlier write frees', async () => {
    const top = await target('quota set @ --bytes 13 --hard');
    await succeeds(`sync file ${top}`, exported({ path: '/keep' }, { path: '/z', data: 'precious' }));
  });

  it('delete nothing given truncated ndjson, and otherwise warn', async () => {
    const top = await target();
    const file = (await succeeds(`export ${top} --as ndjson`)).replace(/.*\n$/, '');
    await refuses(top, [...lines, 'export file'], file, /truncated: it has 1 of 2 nodes/);
    for (const verb of [['import'], ['sync', '--keep']]) {
      const { code, err } = await corral([...verb, 'file', top], { files: { file } });
      expect([code, err]).toEqual([0, expect.stringContaining('warning: the export is truncated')]);
    }
  });

  it('prune with an empty list, and report the changes', async () => {
    const path = `${await target()}/keep`;
    const out = await succeeds(`import file ${path} --prune -o json`, '{"corral":1,"nodes":[]}');
    expect(JSON.parse(out)).toEqual([{ action: 'delete', path }]);
    expect((await corral(['stat', path])).code).toBe(5);
  });

  it('do not prune the whole tree when the path is forgotten', async () => {
    const top = await target();
    const text = await succeeds(`export ${top}`);
    for (const key of ['root', 'Root'])
      await refuses(top, ['import file --prune'], text.replace('root', key), /name the target/);
  });

  it.each([lines[0], lines[2]])('let a reader preview: %s', async (line) => {
    const top = await target('acl set -R -y @ readOnly');
    const file = exported(...many('/m'));
    const { code, err } = await corral(line.replace('@', top).split(' '), { files: { file } });
    expect([code, err]).toEqual([0, expect.stringMatching(/^warning: .*NoAuth/)]);
    await refuses(top, [line.replace(/ -n$/, '')], file, /NoAuth/);
  });

  it('keep the TLS option of a URL out of the path', () => {
    expect(parseTreeSource('zk://h:1/app/?tls=true')).toEqual({
      kind: 'tree',
      server: 'zk://h:1?tls=true',
      path: '/app',
    });
  });

  it.each(['utf8', 'utf16le'] as const)('read %s with a byte order mark', async (encoding) => {
    const top = await target();
    await succeeds(`import file ${top}`, Buffer.from(`\ufeff${exported()}`, encoding));
    expect(await succeeds(`get ${top}/a`)).toBe('Café');
  });

  it.each(['import --prune', 'sync'])('%s keeps the parents that a file implies', async (command) => {
    const top = await target();
    await succeeds(`import file ${top}`, exported(...many('/x/y')));
    await succeeds(`${command} file ${top} -y`, '{"corral":1,"nodes":[{"path":"/keep/c"}]}');
    expect(await succeeds(`ls -R ${top}`)).toBe(`${top}/keep\n${top}/keep/c\n`);
  });

  it('accept the largest node that fits a request', async () => {
    const file = (more: number) => exported({ path: '/z', data: 'x'.repeat(0xfffff - 26 + more) });
    expect((await corral(['import', 'file', '/max', '-n'], { files: { file: file(1) } })).err).toContain('TooLarge');
    await succeeds('import file /max', file(0));
  });

  it('respect a lower limit of the server', async () => {
    const run = (file: string) => small(['import', 'file', '/low'], { files: { file } });
    expect((await run(exported({ path: '/z', data: 'x'.repeat(9000) }))).err).toContain('jute.maxbuffer');
    expect((await small(['stat', '/low'])).code).toBe(5);
    expect((await run(exported(...many('/m')))).code).toBe(0);
  });

  it.each(['/chroot', '/deep/chroot'])('create the missing %s', async (chroot) => {
    await succeeds(`import file / -s 127.0.0.1:${corral.port}${chroot}`, exported());
    expect(await succeeds(`get ${chroot}/a`)).toBe('Café');
  });

  it('change an ACL before or after the children, as it permits', async () => {
    const top = await target();
    const file = (perms: string, child: string) => exported({ path: '/keep', acl: acl(perms) }, { path: child });
    await refuses(top, ['sync --acl file @'], exported({ path: '/keep', acl: acl('r', 'World') }), /InvalidAcl/);
    await succeeds(`sync --acl file ${top}`, file('ra', '/keep/one'));
    await refuses(top, ['sync --acl file @'], file('ra', '/keep/two'), /NoAuth/);
    await succeeds(`sync --acl file ${top}`, file('cdra', '/keep/two/deep'));
    expect(await succeeds(`ls ${top}/keep`)).toBe('two\n');
  });
});

it('cp checks every node first', async () => {
  const top = await target('create -p @/from/c x', 'acl set @/keep world:anyone:rw');
  await refuses(top, ['cp -r --overwrite @/from @/keep'], '', /NoAuth/);
  await using client = await connect(`127.0.0.1:${corral.port}`);
  await client.create(`${top}/own`, 'theirs', { mode: 'ephemeral' });
  await refuses(top, ['cp @/keep @/own --overwrite'], '', /ephemeral/);
  expect(await succeeds(`get ${top}/own`)).toBe('theirs');
});

it('rm -r checks the version first', async () => {
  await refuses(await target(), ['rm -r @ --version 7'], '', /BadVersion/);
});

it('rm -r and acl set -R check every node first', async () => {
  const top = await target('create @/keep/c x', 'create @/z x', 'acl set @/keep readOnly');
  await refuses(top, ['rm -r @', 'acl set -R @ world:anyone:ra'], '', /NoAuth/);
});

it('rm -r /zookeeper keeps the quotas', async () => {
  await target('quota set @ --nodes 5');
  await refuses('/zookeeper', ['rm -r @'], '', /BadArguments/);
});

it('acl set -R / skips the protected nodes of the server', async () => {
  const { code, err } = await small(['acl', 'set', '-R', '-y', '/', 'open']);
  expect([code, err]).toEqual([0, expect.stringMatching(/^warning: skipped \/zookeeper\/config: NoAuth\nplan: .*\n$/)]);
});

it('acl refuses a password in place of the hash of the only admin', async () => {
  const top = await target('acl add @ digest:bob:secret:cdrwa');
  const locking = 'digest:bob:secret:cdrwa';
  const creates = [`create @/new --acl ${locking}`, `create -p @/new/leaf --parents-acl ${locking}`];
  await refuses(top, [`acl set @ ${locking}`, 'acl remove @ world:anyone', ...creates], '', /corral acl hash/);
});

it('quota set has the checks of setquota', async () => {
  const { err } = await corral(['quota', 'set', await target(), '--nodes', '1']);
  expect(err).toContain('less than the existing count:2');
  await refuses('/zookeeper', ['quota set @/quota --nodes 5'], '', /cannot set a quota under/);
});

it('acl remove warns of a misspelled identity', async () => {
  expect((await corral(['acl', 'remove', await target(), 'world:anyon'])).err).toContain('nothing was removed');
});

it('txn empties a node given no data, with a warning', async () => {
  const path = `${await target()}/keep`;
  expect((await corral(['txn'], { stdin: `set ${path}` })).err).toContain('empties the node');
  expect(await succeeds(`get ${path}`)).toBe('');
});

it('export refuses a part that the file lacks', async () => {
  await refuses(await target(), ['export file#/typo'], exported(), /\/typo/);
});

it.each(['set @ "open', 'set @ "a"0', 'set @ retry 0 times', 'delete @ any more'])('txn refuses %s', async (line) => {
  const top = await target();
  await refuses(top, ['txn file'], line.replace('@', `${top}/keep`), /is not an operation/);
});

async function saved(content: File): Promise<string> {
  const dir = tempDir();
  await writeFile(join(dir, 'file'), content);
  return join(dir, 'file');
}

it.each([
  '{"contexts":{"prod":{"Server":"@"}}}',
  '{"contexts":{"prod":{}}}',
  '{"contexts":{"prod":null}}',
  '{"contexts":{"prod":{"server":null}}}',
  '{"contexts":{"prod":{"server":"@","TLS":{}}}}',
  '{"contexts":{"prod":{"server":"@","tls":{"CA":"x"}}}}',
  '{"contexts":{"prod":{"server":"@","sasl":"true"}}}',
  '{"contexts":{"prod":{"server":"@"},"prod":{"server":"@"}}}',
  '{"Current":"prod","contexts":{"prod":{"server":"@"}}}',
  '{"default":"prod","contexts":{"prod":{"server":"@"}}}',
  '{"contexts":{"prod":{"server":"@","chroot":"/app"}}}',
  '{"contexts":{"prod":{"server":"@","tsl":{}}}}',
  '{"contexts":{"prod":{"server":"@","usr":"bob","passwordEnv":"P"}}}',
  '{"format":2,"contexts":{"prod":{"server":"@"}}}',
  '[]',
])('the contexts %s reach no server', async (text) => {
  const top = await target();
  const CORRAL_CONFIG = await saved(text.replaceAll('@', `127.0.0.1:${corral.port}`));
  const { code, err } = await corral(['rm', `${top}/keep`, '--context', 'prod'], { env: { CORRAL_CONFIG } });
  expect([code, err]).toEqual([2, expect.stringContaining(CORRAL_CONFIG)]);
  await succeeds(`get ${top}/keep`);
});

it('contexts keep their annotations, and are not replaced given empty arguments', async () => {
  const server = `127.0.0.1:${corral.port}`;
  const file = { format: 1, $schema: 's', current: 'prod', contexts: { prod: { server, comment: 'c' } } };
  const env = { CORRAL_CONFIG: await saved(JSON.stringify(file)) };
  for (const line of ['context use prod', 'ls / --context prod'])
    expect(await corral(line.split(' '), { env })).toMatchObject({ code: 0 });
  for (const args of [[''], [server, '--ca', '']])
    expect((await corral(['context', 'add', 'prod', ...args], { env })).err).toContain('is empty');
  expect(JSON.parse(await readFile(env.CORRAL_CONFIG, 'utf8'))).toEqual(file);
});

it('context add names the address that it replaces, and also replaces a broken context', async () => {
  const contexts = { admin: { server: 'zk1,zk2:2181' }, broken: null, escape: { server: '\u001b[2J' } };
  const env = { CORRAL_CONFIG: await saved(JSON.stringify({ contexts })) };
  const add = (name: string) => corral(['context', 'add', name, '127.0.0.1:2281'], { env });
  const done = `saved in ${env.CORRAL_CONFIG} as the default context\n`;
  const replaced = 'replaced the context "admin", whose address was zk1,zk2:2181\n';
  expect(await add('admin')).toMatchObject({ code: 0, out: '', err: replaced + done });
  for (const name of ['new', 'broken', 'constructor']) expect(await add(name)).toMatchObject({ code: 0, err: done });
  expect((await add('escape')).err).toContain('whose address was \\u001b[2J');
});

it.each(['a/version-2/log.1', 'b/version-2/snapshot.1'])(
  'purge detects directories of two servers by %s',
  async (file) => {
    const dir = dirname(await saved(''));
    for (const name of ['a', 'b']) await mkdir(join(dir, name, 'version-2'), { recursive: true });
    const purge = (logs: string) => corral(['purge', join(dir, 'a'), '--data-log-dir', join(dir, logs), '-y']);
    expect((await purge('b')).code).toBe(0);
    await writeFile(join(dir, file), '');
    expect((await purge('b')).err).toContain('of one server');
    expect((await purge('a')).code).toBe(0);
  },
);

it('set checks hand-written access rules', async () => {
  await succeeds('access grant a r /a');
  const role = '"a":{"members":["x509:CN=Zoë"],"rules":{}}';
  const rules = (roles: string) => `{"enabled":false,"roles":{${roles}}}`;
  const line = 'set /zookeeper/access @file';
  await succeeds(line, `\ufeff${rules(role)}`);
  for (const [file, cause] of [
    [Buffer.from(rules(role), 'latin1'), 'UTF-8'],
    [rules(`${role},"a":{"members":[],"rules":{}}`), 'twice'],
    [rules(`${role},`), 'JSON'],
    [rules(role.replace('members', 'memebrs')), 'memebrs'],
  ] as const)
    expect((await corral(line.split(' '), { files: { file } })).err).toContain(cause);
  expect(await succeeds('access list')).toContain('Zoë');
});

it('users add does not rewrite a file with a name in another encoding', async () => {
  const content = Buffer.from(`Zoë:zk-sasl-md5:${'0'.repeat(32)}\n`, 'latin1');
  const file = await saved(content);
  expect((await corral(['users', 'add', 'bob', '--file', file])).err).toContain(':1: not UTF-8');
  expect(await readFile(file)).toEqual(content);
});

it('users add keeps the bytes of a comment in another encoding', async () => {
  const file = await saved(Buffer.from('# Zoë\n', 'latin1'));
  for (let times = 0; times < 2; times++) await corral(['users', 'add', 'zoë', '--file', file]);
  expect(await readFile(file, 'latin1')).toMatch(/^# Zoë\nzoÃ«:[^\n]+\n$/);
});
