// `corral init --from` on the files of a ZooKeeper. tests/packaging/migrate has Debian's real package, and real servers.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { tempDir } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';
import { readAssignments, unknown } from '../../../../packages/cli/src/installation/shell-assignments.ts';

const corral = corralBesideServer();
let dir = '';
const at = (...path: string[]): string => join(dir, ...path);
const cfg = (): string => at('etc/zookeeper/conf/zoo.cfg');
const put = (name: string, text: string): void => writeFileSync(at('etc/zookeeper/conf', name), text);
const configure = (more = ''): void => put('zoo.cfg', `dataDir=${at('data')}\nclientPort=2181\n${more}`);
const init = (...more: string[]) => corral(['init', '--from', cfg(), '--dir', at('out'), ...more]);
const written = (name: string): string => readFileSync(at('out', name), 'utf8');

beforeEach(() => {
  dir = tempDir();
  for (const directory of ['etc/zookeeper/conf', 'etc/default', 'data']) mkdirSync(at(directory), { recursive: true });
  configure();
});

describe('the assignments of a script', () => {
  it.each([
    'A=plain',
    `B=0; export B=1 A="x $B \${B}y '$B'" # comment`,
    `B='$x "y" \\'; A=$B"z"\\ w#no`,
    'A="one \\\n  two \\" \\$ \\\\ \\n"',
    'B=; A="${B:-left} ${C:-right}"\nexport A\nulimit -n 100',
  ])('are read as sh reads them: %j', (script) => {
    const variables = new Map<string, string>();
    expect(readAssignments(script, variables)).toEqual([]);
    expect(variables.get('A')).toBe(execFileSync('sh', ['-c', `${script}\nprintf %s "$A"`]).toString());
  });

  it.each(['A=$(id)', 'A="`id`"', 'A=$ELSEWHERE', 'A=${B%x}', 'A="$(a $(b))"'])(
    'hold an unknown part in %j',
    (script) => {
      const variables = new Map<string, string>();
      readAssignments(script, variables);
      expect(variables.get('A')).toContain(unknown);
    },
  );

  it.each(['. other', 'if true; then A=1; fi', 'A=1 java', 'test -f x && A=1', 'A="open', 'A+=x', 'unset A'])(
    'are reported as incomplete after %j',
    (script) => expect(readAssignments(`B="1\n2"\n${script}`, new Map())).toEqual([3]),
  );

  it('cannot grow without bound', () => {
    const variables = new Map([['A', 'x']]);
    readAssignments('A=$A$A$A\n'.repeat(200), variables);
    expect(variables.get('A')!.length).toBeLessThan(1 << 17);
    expect(variables.get('A')).toContain(unknown);
  });
});

describe('corral init --from', () => {
  it('keeps and hides a property that the JAAS file names', async () => {
    put('jaas', 'Server { a.DigestLoginModule required user_bob="${bob}"; };');
    const { out, err } = await init(
      '--jvm-flags',
      `-Djava.security.auth.login.config=${at('etc/zookeeper/conf/jaas')} -Dbob=hush`,
    );
    expect(written('corral.env'), err).toContain('-Dbob=hush');
    expect(out + written('README.txt')).not.toContain('hush');
  });

  it('stops ZooKeeper only after a check of the local files', async () => {
    await init();
    expect(written('README.txt')).toContain(`--config ${cfg()} &&\n  sudo systemctl disable --now zookeeper`);
  });

  it('keeps the properties that have an effect, hides secrets, and says what changes', async () => {
    configure('jvm.pause.monitor=true\nautopurge.purgeInterval=0\n');
    put('environment', 'JAVA_OPTS="-Xmx$(free) -Djute.maxbuffer=4000000"\n');
    writeFileSync(at('etc/default/zookeeper'), 'JAVA_OPTS="$JAVA_OPTS -Dzookeeper.log.dir=$LOGS"\n');
    put('java.env', `SERVER_JVMFLAGS='-Dzookeeper.DigestAuthenticationProvider.superDigest=super:h$"sh'\n`);
    const { code, out, err } = await init();
    expect(code, err).toBe(0);
    expect(execFileSync('sh', ['-c', `. ${at('out/corral.env')}; printf %s "$SERVER_JVMFLAGS"`]).toString()).toBe(
      '-Djute.maxbuffer=4000000 -Dzookeeper.DigestAuthenticationProvider.superDigest=super:h$"sh',
    );
    expect(statSync(at('out/corral.env')).mode & 0o777).toBe(0o600);
    expect(out + written('README.txt') + written('corral.service')).not.toContain('super:h');
    for (const part of [
      'jvm.pause.monitor has no effect',
      'log.dir is left out',
      '-Xmx',
      'unless admin.serverAddress is set',
    ])
      expect(out).toContain(part);
    expect(out).not.toContain('unless autopurge.purgeInterval is set');
    expect(written('corral.service').split('\n')).toEqual(
      expect.arrayContaining([
        expect.stringMatching(`^ExecStart=.* server ${cfg()}$`),
        `User=${execFileSync('id', ['-un']).toString().trim()}`,
        `RequiresMountsFor=${at('data')}`,
        `ReadWritePaths=${at('data')}`,
        'Conflicts=zookeeper.service',
        'EnvironmentFile=/etc/corral/corral.env',
      ]),
    );
  });

  it('ignores a variable that zkServer.sh ignores', async () => {
    put('java.env', 'JAVA_OPTS=-Dzookeeper.skipACL=yes\nJVMFLAGS=-Dzookeeper.snapCount=111\n');
    await init();
    expect(written('corral.env')).toContain('SERVER_JVMFLAGS="-Dzookeeper.snapCount=111"');
  });

  it('executes nothing, and refuses to guess until it is given the flags', async () => {
    put('java.env', `touch ${at('ran')}\nJVMFLAGS="$(touch ${at('ran')})"\n`);
    const { code, err } = await init();
    expect(code).toBe(1);
    expect(err).toMatch(
      /java\.env:1 is not a plain variable assignment[^]*JVMFLAGS depends on a command[^]*--jvm-flags/,
    );
    expect([at('ran'), at('out')].filter(existsSync)).toEqual([]);
    expect((await init('--jvm-flags', '-Dzookeeper.snapCount=500')).out).toContain('snapCount=500');
  });

  it('prefers a running ZooKeeper to the scripts, but only if its user owns the data', async () => {
    put('java.env', 'JVMFLAGS=-Dzookeeper.snapCount=111\n');
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
    const args = ['-c', 'echo; read line', '-Dzookeeper.snapCount=222', main, 'zookeeper/conf/zoo.cfg'];
    const child = spawn('sh', args, { cwd: at('etc') });
    onTestFinished(() => void child.kill());
    await once(child.stdout, 'data');
    expect((await init()).out).toContain('snapCount=222');
    expect(written('corral.service')).toContain(`WorkingDirectory=${at('etc')}\n`);
    // Only root can chown. Other users take a directory that root owns.
    if (process.getuid!() === 0) chownSync(at('data'), 4711, 4711);
    else put('zoo.cfg', 'dataDir=/usr\nclientPort=2181\n');
    expect((await init('--force')).out).toContain('snapCount=111');
  });

  it("keeps ZooKeeper's audit file", async () => {
    writeFileSync(at('data/zookeeper_audit.log'), '');
    await init('--jvm-flags', `-Dzookeeper.audit.enable=true -Dzookeeper.log.dir=${at('data')}`);
    expect(written('corral.env')).toContain(`audit.file=${at('data/zookeeper_audit.log')}`);
  });

  it('overwrites only with --force, and then makes the secrets file private', async () => {
    await init();
    chmodSync(at('out/corral.env'), 0o644);
    expect(await init()).toMatchObject({ code: 2, err: expect.stringContaining('--force') as string });
    await init('--force');
    expect(statSync(at('out/corral.env')).mode & 0o777).toBe(0o600);
  });

  it.each<[string, () => unknown, string]>([
    ['a protection that Corral lacks', () => configure('secureClientPort=2281\nssl.ocsp=true\n'), 'ssl.ocsp'],
    ['a misplaced protection', () => put('java.env', '\uFEFFJVMFLAGS=-Dzookeeper.sslQuorum=true'), 'less safe'],
    ['a protection without its prefix', () => put('java.env', 'JVMFLAGS=-Daudit.enable=true'), 'less safe'],
    ['data that is not there', () => configure('dataLogDir=logs-of-zookeeper\n'), 'does not exist'],
    ['a script that is a pipe', () => execFileSync('mkfifo', [at('etc/zookeeper/conf/java.env')]), 'not a file'],
    ['a script that is too long', () => put('java.env', '#'.repeat(65_537)), '64 KiB'],
    ['a file of arguments', () => put('java.env', 'JVMFLAGS=@more'), 'further arguments'],
    [
      'a path that would add a line to the unit',
      () => {
        mkdirSync(at('x\nExecStartPre=id'));
        configure(`dataLogDir=${at('x')}\\nExecStartPre=id\n`);
      },
      'is not allowed in a systemd unit',
    ],
  ])('writes nothing for %s', async (_, prepare, message) => {
    prepare();
    const { code, err } = await init();
    expect(err).toContain(message);
    expect(code).not.toBe(0);
    expect(existsSync(at('out'))).toBe(false);
  });

  it('does not mix with the options of a new ensemble', async () => {
    expect(await init('--user', 'ann')).toMatchObject({ code: 2, err: expect.stringContaining('--user') as string });
  });
});
