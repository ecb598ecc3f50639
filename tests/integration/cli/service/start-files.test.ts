// How zkServer, corral server and doctor treat start files. tests/compat/installations compares them with Apache.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { reviewFile } from '../../../../packages/cli/src/commands/doctor/configuration.ts';
import type { Context } from '../../../../packages/cli/src/lib/context.ts';
import { cwd, doctor, mainClass, put, runApache, server, useInstallation, zkServer } from './installation.ts';

const flag = '-Dzookeeper.audit.enable=true';
const plain = `SERVER_JVMFLAGS="${flag}"`;
const conditional = `if true; then ${plain}; fi`;

useInstallation();

test.each(['start', 'start zoo.cfg', 'start conf/zoo.cfg', 'start --admin-port 2', 'start -DsnapCount=9 conf/zoo.cfg'])(
  'zkServer %s finds the data',
  async (line) => expect((await zkServer(line)).dataDir).toBe(join(cwd, 'kept')),
);

test('".." after a link leads to the same files as for Java, or to an error', async () => {
  for (const dir of ['a', 'kept/version-2']) mkdirSync(join(cwd, dir), { recursive: true });
  symlinkSync('../bin', join(cwd, 'a/link'));
  expect((await zkServer('--config a/link/../conf start')).dataDir).toBe(join(cwd, 'kept'));
  await expect(zkServer('start --data-dir a/link/../kept')).rejects.toThrow('symbolic link');
});

test('without a zoo.cfg, zkServer starts only on a named data directory', async () => {
  rmSync(join(cwd, 'conf'), { recursive: true });
  await expect(zkServer()).rejects.toThrow('conf/zoo.cfg: there is no such file');
  await expect(zkServer('start', { ZOOCFG: 'absent.cfg', ZOO_DATA_DIR: '/x' })).rejects.toThrow('absent.cfg');
  expect((await zkServer('start --data-dir /x')).dataDir).toBe('/x');
  expect((await zkServer('start', { ZOO_CONF_DIR: cwd, ZOO_DATA_DIR: '/x' })).dataDir).toBe('/x');
});

test.each([
  conditional,
  `set -euo pipefail; IFS=:; ${plain}`,
  `exec >/dev/null 2>&1; PATH=; ${plain}`,
  `sleep 1 &\n${plain}`,
  `\uFEFF${plain}`,
  `A=true\r\n\r\nJVMFLAGS="-Xmx1g \\\r\n -Dzookeeper.audit.enable=$A"\r\n`,
  Buffer.from(`\uFEFF${plain}`, 'utf16le'),
  Buffer.from(`# café\n${conditional}`, 'latin1'),
])('start file %# is applied', async (text) => {
  put('conf/java.env', text);
  expect((await zkServer()).auditEnabled).toBe(true);
});

test.each([
  [`fi; ${plain}`, 'java.env:1: syntax error'],
  ['JVMFLAGS=-Xmx1g -Dpassword=hush', 'java.env:1: -Dpassword=…: command not found'],
  [`${conditional}\r\n`, 'LF line ends'],
  ['. ./absent.sh', 'absent.sh'],
  [Buffer.from('# é\nZOO_LOG_DIR=/é', 'latin1'), 'java.env:2: not UTF-8'],
  [Buffer.from('# é\r\nZOO_LOG_DIR=/é', 'latin1'), 'java.env:2: not UTF-8'],
  [Buffer.from(plain, 'utf16le'), 'java.env:1: not UTF-8'],
  ['if false; then :; else source ./absent.sh; fi', 'absent.sh'],
  ['load() { . "$1"; }\nload ./absent.sh', 'absent.sh'],
  ['true && \\\n  . ./absent.sh\n:', 'absent.sh'],
  ['JVMFLAGS="$(absent-tool)"', 'absent-tool'],
  ['JVMFLAGS=@absent', 'further arguments'],
  ['JVMFLAGS=-Djava.security.manager', 'security policy'],
  [`JVMFLAGS='"${flag}"'`, 'a quoted word'],
  [`JAVA_OPTS=${flag}`, 'JAVA_OPTS is not applied'],
])('%j prevents a start, but no stop', async (text, reason) => {
  put('conf/java.env', text);
  await expect(zkServer()).rejects.toThrow(reason);
  await zkServer('stop');
});

test.each([
  ['exit 0', 'ended the shell'],
  ['yes', '4 MiB'],
])('a start file with %s is refused', async (text, reason) => {
  put('conf/java.env', text);
  await expect(zkServer()).rejects.toThrow(reason);
});

test('without bash and in the image, assignments are applied and commands refused', async () => {
  const image = { ZOO_CONF_DIR: join(cwd, 'conf') };
  for (const start of [() => zkServer('start', { PATH: cwd }), async () => (await server(image)).config]) {
    put('conf/java.env', plain);
    expect((await start()).auditEnabled).toBe(true);
    put('conf/java.env', conditional);
    await expect(start()).rejects.toThrow('java.env:1');
  }
});

test('corral server names a start file, and does not lose its protection', async () => {
  put('conf/java.env', conditional);
  await expect(server({}, 'conf/zoo.cfg')).rejects.toThrow('java.env is not applied');
  expect((await server({}, 'conf/zoo.cfg', flag)).ignored).toMatchObject([{ key: join(cwd, 'conf/java.env') }]);
});

test.each([plain, '. secure.sh', 'JVMFLAGS=@more', 'JVMFLAGS="$(cat more)"'])(
  'corral server refuses %j until properties replace it',
  async (text) => {
    put('conf/java.env', text);
    await expect(server({ SERVER_JVMFLAGS: '-Xmx1g' }, 'conf/zoo.cfg')).rejects.toThrow('java.env');
    await server({ SERVER_JVMFLAGS: '' }, 'conf/zoo.cfg');
    await expect(server({ SERVER_JVMFLAGS: '', KAFKA_OPTS: flag }, 'conf/zoo.cfg')).rejects.toThrow('KAFKA_OPTS');
  },
);

test('doctor names a setting for which corral server would refuse to start', async () => {
  put('conf/java.env', 'SERVER_JVMFLAGS=-Dzookeeper.snapCount=50000');
  await expect(server({}, 'conf/zoo.cfg')).rejects.toThrow('snapCount=50000');
  expect(await doctor()).toMatch(/^note corral server would not start.*snapCount=50000/m);
  put('bin/zkServer.sh', `ZOOMAIN=${mainClass}`);
  expect(await doctor()).toMatch(/^problem corral server would not start.*snapCount=50000\n.*--run-start-files/m);
  expect(await doctor(true)).not.toMatch(/^problem/m);
  rmSync(join(cwd, 'bin/zkServer.sh'));
  expect(await doctor()).toMatch(/^problem/m);
  put('conf/zoo.cfg', `dataDir=${cwd}/kept\nclientPort=1\nsnapCount=50000\n`);
  expect(await doctor()).not.toContain('would not start');
});

test.each([
  'export ZOOCFGDIR=/prod',
  'ZOOCFG=prod.cfg',
  'cd /prod',
  '. "$ZOOCFGDIR/security.sh"',
  '. security.sh; . zkEnv.sh',
  'export KRB5_CONFIG=/prod/krb5.conf',
  'JVMFLAGS="$(cat options)"',
  'JVMFLAGS="$JVMFLAGS $SECURITY"',
  'JVMFLAGS=@options',
])('%j in the replaced script prevents a start, but no stop', async (line) => {
  const harmless = `JVMFLAGS="-Xmx1g $JVMFLAGS"; MAIN=${mainClass}\n`;
  put('bin/zkServer.sh.apache', harmless);
  await zkServer();
  put('bin/zkServer.sh.apache', harmless + line);
  await expect(zkServer()).rejects.toThrow('zkServer.sh.apache:2');
  expect(await doctor()).toMatch(/^problem .*zkServer\.sh\.apache:2/m);
  await zkServer('stop');
});

test('a restart keeps the protections of the ZooKeeper that it stops', async () => {
  await runApache([flag]);
  await expect(zkServer('restart')).rejects.toThrow('running ZooKeeper');
  expect(await doctor(true)).toMatch(/^problem .*running ZooKeeper/m);
  put('conf/java.env', `if [ "$1" = start ]; then ${plain}; fi`);
  expect((await zkServer('restart')).auditEnabled).toBe(true);
});

test('a restart keeps the audit file that ZooKeeper has open', async () => {
  mkdirSync(join(cwd, 'kept'));
  const script = 'exec 3>zookeeper_audit.log; echo; read line';
  const apache = spawn('sh', ['-c', script, mainClass, 'conf/zoo.cfg'], { cwd });
  onTestFinished(() => void apache.kill());
  await once(apache.stdout, 'data');
  expect((await zkServer('restart')).auditEnabled).toBe(false);
  put('conf/java.env', plain);
  const file = join(cwd, 'zookeeper_audit.log');
  await expect(zkServer('restart')).rejects.toThrow(`audit.file=${file}`);
  const found = await reviewFile(join(cwd, 'conf/zoo.cfg'), {}, { env: { JVMFLAGS: flag } } as unknown as Context);
  expect(found.find(({ level }) => level === 'problem')?.text).toContain(`audit.file=${file}`);
  expect((await zkServer('restart', { ZOO_LOG_DIR: '.' })).auditFile).toBe(file);
  expect((await zkServer('restart', { JVMFLAGS: '-Dzookeeper.audit.file=own' })).auditFile).toBe('own');
});

test('the doctor finds the start files of a zoo.cfg below the configuration directory', async () => {
  mkdirSync(join(cwd, 'conf/n1'));
  put('conf/n1/zoo.cfg', `dataDir=${cwd}/kept\nclientPort=1\n`);
  put('conf/java.env', plain);
  expect(await doctor(false, 'conf/n1/zoo.cfg')).toMatch(/^ok .*audit\.enable=true/m);
});

test('the doctor reads start files, and runs them only on request', async () => {
  put('conf/java.env', plain);
  expect(await doctor()).toMatch(/^ok .*java\.env\): audit\.enable=true/m);
  put('conf/java.env', `touch '${cwd}/ran'; ${conditional}`);
  expect(await doctor()).toMatch(/^problem .*java\.env:1/m);
  expect(existsSync(join(cwd, 'ran'))).toBe(false);
  expect(await doctor(true)).toMatch(/^ok .*audit\.enable=true/m);
  put('bin/zkEnv.sh', plain);
  expect(await doctor()).toMatch(/^problem .*zkEnv\.sh:1/m);
});

test.each(['JAVA_HOME=`/absent/java_home`', 'eval "$(absent-tool init)"', 'echo > /absent/file', '[ $NONE = a ]'])(
  'the error of %j only warns',
  async (line) => {
    put('conf/java.env', `${line}\n${plain}`);
    expect((await zkServer()).auditEnabled).toBe(true);
    expect(await doctor(true)).toMatch(/^note .*java\.env:1/m);
  },
);

test.each([
  ['java "-Dzookeeper.superUser=a b" -cp x', 'a b'],
  ['java -Dzookeeper.superUser="a b" -cp x', 'a b'],
  ['java "-Dzookeeper.superUser="a -cp x', 'a'],
  ['MAIN="-Dzookeeper.superUser=a org.Main"', 'a'],
  ['flags+=(-Dzookeeper.superUser=a)', 'a'],
  ['java -Dzookeeper.superUser=a\\\n -cp x', 'a'],
])('the refusal of %j has the line to add', async (code, value) => {
  put('bin/zkServer.sh.apache', code);
  await expect(zkServer()).rejects.toThrow(new RegExp(`: superUser=${value}$`));
  expect(await doctor()).toMatch(/^problem .*superUser/m);
});

test('the options of other programs prevent no start', async () => {
  const KAFKA_OPTS = '-Djava.security.auth.login.config=broker -Djute.maxbuffer=9000000';
  put('conf/java.env', `CLIENT_JVMFLAGS="$CLIENT_JVMFLAGS ${KAFKA_OPTS}"`);
  expect((await zkServer('start', { KAFKA_OPTS })).jaasFile).toBeUndefined();
  expect((await server({ KAFKA_OPTS }, 'conf/zoo.cfg')).config.jaasFile).toBeUndefined();
});

test.each([
  ['logs', ''],
  ['other', 'ZOO_LOG_DIR="$ZOOCFGDIR/../other"'],
])('an audit file in %s continues', async (dir, line) => {
  put('conf/java.env', `${plain}\n${line}`);
  mkdirSync(join(cwd, dir));
  expect((await zkServer()).auditFile).toBeUndefined();
  expect(await doctor()).toMatch(/^note .*audit\.file/m);
  put(`${dir}/zookeeper_audit.log`, '');
  const file = join(cwd, dir, 'zookeeper_audit.log');
  expect(await zkServer()).toMatchObject({ auditFile: file, auditFilesKept: 21 });
  for (const suffix of ['30', '20240131']) put(`${dir}/zookeeper_audit.log.${suffix}`, '');
  expect((await zkServer()).auditFilesKept).toBe(30);
  expect(await doctor()).toContain(`audit.file=${file}`);
  expect((await zkServer('start -Daudit.file=own')).auditFile).toBe('own');
});
