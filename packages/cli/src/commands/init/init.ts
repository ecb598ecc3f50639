// corral init: generates the files for a new ensemble, or with --from for replacing the local ZooKeeper. Writes only
// inside --dir, and overwrites nothing without --force.

import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Option } from 'commander';
import type { Command } from 'commander';
import { makeDirectories, ownerOnly, replaceFile } from '../../lib/atomic-file.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { printJson, report } from '../../lib/output.ts';
import { tableText } from '../../lib/text-table.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { Files } from './machine.ts';
import type { InitOptions, Plan } from './plan.ts';
import { adminPortNotice } from './tls.ts';

interface InitFlags extends Omit<InitOptions, 'ensemble'> {
  readonly ensemble?: string;
  readonly from?: string;
  readonly runStartFiles?: boolean;
  readonly jvmFlags?: string;
  readonly dir: string;
  readonly force?: boolean;
}

export function registerInit(program: Command, context: Context): void {
  const command = program
    .command('init')
    .description('generate an ensemble configuration for systemd, Docker and Kubernetes')
    .option('--ensemble <n>', 'number of voters: 3 tolerate one failure, 5 tolerate two')
    .option('--observers <n>', 'number of observers (non-voting members)', '0')
    .option('--hosts <a,b,c>', 'host names, observers last')
    .option('--dir <dir>', 'output directory', 'corral-ensemble')
    .option('--client-port <port>', 'port for clients', '2181')
    .option('--quorum-port <port>', 'port between leader and followers', '2888')
    .option('--election-port <port>', 'port for leader election', '3888')
    .option('--data-dir <path>', 'dataDir on the machines', '/var/lib/corral')
    .option('--data-log-dir <path>', 'dataLogDir on the machines, for a dedicated log disk')
    .option('--conf-dir <path>', 'directory of zoo.cfg on the machines', '/etc/corral')
    .option(
      '--install-dir <path>',
      'a built Git clone of Corral that the machines run instead of the installed command',
    )
    .option('--user <name>', 'the user that runs the server', 'corral')
    .option('--reconfig', 'enable dynamic reconfiguration (reconfigEnabled=true)')
    .option('--tls', 'require TLS and a certificate from clients too, and open the admin port to their certificates')
    .option('--no-member-tls', 'disable TLS between members: no encryption or authentication')
    .option('--force', 'overwrite existing files, except certificate authorities')
    .action((flags: InitFlags, own: Command) =>
      flags.from === undefined ? init(flags, own, context) : takeOver(flags.from, flags, own, context),
    );
  const ofEnsembles = command.options
    .map((option) => option.attributeName())
    .filter((name) => !['dir', 'force'].includes(name));
  command
    .addOption(
      new Option('--from <zoo.cfg>', 'generate the files to replace the ZooKeeper on this machine').conflicts(
        ofEnsembles,
      ),
    )
    .addOption(
      new Option(
        '--run-start-files',
        "with --from: execute ZooKeeper's start files, such as java.env, in bash",
      ).conflicts([...ofEnsembles, 'jvmFlags']),
    )
    .addOption(
      new Option('--jvm-flags <text>', "with --from: Java's -D arguments, if they cannot be found").conflicts(
        ofEnsembles,
      ),
    );
  examples(
    command,
    'init --ensemble 3 --hosts zk1,zk2,zk3',
    'init --ensemble 3 --hosts zk1,zk2,zk3 --tls',
    'init --ensemble 5 --observers 2 --dir ./ensemble --reconfig',
    'init --ensemble 3 --hosts zk1,zk2,zk3 --data-log-dir /var/log/corral',
    'init --from /etc/zookeeper/conf/zoo.cfg --dir takeover',
  );
}

async function takeOver(file: string, flags: InitFlags, command: Command, context: Context): Promise<void> {
  const { examineHost } = await import('./zookeeper-host.ts');
  const { hostFiles, secretFile, summary } = await import('./takeover-files.ts');
  const host = await examineHost(file, flags, context);
  const files = hostFiles(host);
  if (flags.force !== true) refuseToOverwrite(flags.dir, [...files.keys()]);
  await writeFiles(flags.dir, files, (name) => name === secretFile);
  const { user, group, source, kept, changes } = host;
  const value = { files: [...files.keys()].map((name) => join(flags.dir, name)), user, group, source, kept, changes };
  await report(context, globalsOf(command).output, { value, text: () => summary(host) });
  context.stderr.write(`Next steps: ${join(flags.dir, 'README.txt')}\n`);
}

async function init({ ensemble, ...flags }: InitFlags, command: Command, context: Context): Promise<void> {
  if (ensemble === undefined)
    throw new UsageError('give --ensemble 3 for new servers, or --from zoo.cfg to take over a ZooKeeper');
  const { makePlan } = await import('./plan.ts');
  const plan = makePlan({ ...flags, ensemble });
  const { ensembleFiles } = await import('./files.ts');
  const { certificateFiles } = await import('./certificates.ts');
  const texts = ensembleFiles(plan);
  if (flags.force !== true) refuseToOverwrite(flags.dir, [...texts.keys(), 'certs', 'kubernetes/secret.yaml']);
  const secrets = await certificateFiles(plan, flags.dir);
  const files = new Map([...texts, ...secrets]);
  await writeFiles(flags.dir, files, (name) => secrets.has(name));
  const { output } = globalsOf(command);
  const authorities = plan.tls.flatMap((purpose) =>
    readdirSync(join(flags.dir, 'certs', purpose)).map((name) => join('certs', purpose, name)),
  );
  const paths = [...files.keys(), ...authorities].map((name) => join(flags.dir, name));
  if (plan.tls.includes('clients')) context.stderr.write(`${adminPortNotice}\n`);
  if (output !== 'text') {
    await printJson(context, output, { files: paths });
    return;
  }
  // Scripts read the paths from a pipe.
  if (context.stdout.isTTY === true) context.stdout.write(overview(plan, flags.dir));
  else for (const path of paths) context.stdout.write(`${path}\n`);
  if (plan.hasPlaceholderHosts)
    context.stderr.write('The host names are placeholders: give yours with --hosts a,b,c\n');
  if (plan.voters % 2 === 0) {
    context.stderr.write(`${plan.voters} voters survive no more failures than ${plan.voters - 1}; use an odd number\n`);
  }
  context.stderr.write(`Next steps: ${join(flags.dir, 'README.txt')}\n`);
}

/** One line for each part of the directory. */
function overview({ members, tls }: Plan, dir: string): string {
  const parts = [
    ...members.map(({ id, host }) => [`server-${id}`, `the files for ${host}`]),
    ...tls.map((purpose) => [join('certs', purpose), `the CA of the ${purpose}; keep it safe, and off the servers`]),
    ['docker', 'the files to build the image'],
    ['kubernetes', 'a manifest that needs no Helm'],
  ];
  return tableText(parts.map(([name, content]) => [join(dir, name), content]));
}

async function writeFiles(dir: string, files: Files, isSecret: (name: string) => boolean): Promise<void> {
  for (const [name, content] of files) {
    const path = join(dir, name);
    await makeDirectories(dirname(path));
    await replaceFile(path, content, { mode: isSecret(name) ? ownerOnly : 0o666 });
  }
}

function refuseToOverwrite(dir: string, names: readonly string[]): void {
  const there = names.map((name) => join(dir, name)).filter(existsSync);
  if (there.length === 0) return;
  const rest = there.length === 1 ? '' : ` and ${there.length - 1} more`;
  throw new UsageError(
    `${there[0]}${rest} exist already, and nothing was written; overwrite with --force, or use another --dir`,
  );
}
