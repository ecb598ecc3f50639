// Checks a zoo.cfg and the files that belong to it, for `corral doctor --config` and `corral migrate check --config`.

import { existsSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { ConfigError, loadConfig } from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import { voteNotes } from '@corral/doctor';
import { propertyValue } from '@corral/text';
import { isImageConfig, physical, settingsIn, textOf } from '../../installation/files.ts';
import { inspectAdvice, inspectInstallation } from '../../installation/inspect.ts';
import type { InspectOptions, Inspected } from '../../installation/inspect.ts';
import { serverEnv } from '../../installation/installation.ts';
import { plainServerEnv } from '../../installation/plain-server.ts';
import { reviewStartup } from '../../installation/review.ts';
import type { Findings } from '../../installation/review.ts';
import type { Context, ProcessState } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { findOldServer } from './old-server.ts';
import { foreignAddresses, rehearseSwitch } from './rehearsal.ts';
import { plainIpv6Notes, switchProblems } from './switch.ts';

interface ReviewOptions extends InspectOptions {
  /** The server will run in the unit of `init --from`, which has the properties of the start files. */
  readonly isTakeover?: boolean;
  /** ZooKeeper will take over, so the limits of Corral do not matter. */
  readonly back?: boolean;
}

export async function reviewFile(file: string, options: ReviewOptions, context: Context): Promise<Findings> {
  const { env } = context;
  const own = { env: { ...env }, cwd: process.cwd() };
  const argv = [resolve(file)];
  const isStartedHere = options.runStartFiles === true && options.isTakeover !== true;
  const java = await inspectInstallation(argv[0], own, { ...options, isStartedHere });
  // A user who passes the flags needs no evaluation of the start files.
  const isGiven =
    java.output === undefined && ['SERVER_JVMFLAGS', 'JVMFLAGS'].some((name) => env[name]?.includes('-D'));
  const found: Findings = java.doubts.map((text) => ({
    level: isGiven && /not evaluated|depends on a command/.test(text) ? 'note' : 'problem',
    text,
  }));
  if (found.length > 0 && java.output === undefined && !java.isRunning)
    found.push({ level: 'note', text: `the start files were only parsed. ${inspectAdvice}` });
  for (const text of java.output?.match(/(?<=^warning: ).*/gm) ?? []) found.push({ level: 'note', text });
  // Paths may be relative. Variables of files that were only parsed, such as LD_PRELOAD, must not reach a child process.
  context.enter?.({ env: java.output === undefined ? own.env : java.env, cwd: java.cwd });
  try {
    found.push(...(await review(argv, java, own, { ...options, isStartedHere })));
  } finally {
    context.enter?.(own);
  }
  if (found.some(({ level }) => level === 'problem')) return found;
  const isTakeover = options.isTakeover === true || java.isRunning;
  const usesFiles = options.runStartFiles === true || isImageConfig(argv[0], env) || hasReplacedScript(argv[0]);
  return [...found, ...(await reviewPlainStart(argv, own, java, isTakeover || usesFiles ? 'note' : 'problem'))];
}

function hasReplacedScript(configFile: string): boolean {
  const script = resolve(configFile, '../../bin/zkServer.sh');
  return existsSync(script) && !textOf(script).includes('QuorumPeerMain');
}

/** `corral server` runs no start file. That is a problem unless the server is known to start in another way. */
async function reviewPlainStart(
  argv: string[],
  own: ProcessState,
  java: Inspected,
  level: 'note' | 'problem',
): Promise<Findings> {
  try {
    const plain = loadConfig({ argv, env: await plainServerEnv(argv[0], own), cwd: own.cwd });
    const unread = plain.notices.filter((text) => java.files.some((file) => text.startsWith(file)));
    const notes = [...unread.map((text) => `with corral server, ${text}`), ...plainIpv6Notes(plain, java)];
    return notes.map((text) => ({ level: 'note', text }));
  } catch (error) {
    if (!(error instanceof ConfigError || error instanceof UsageError)) throw error;
    const found = error.message.split('\n').map((why) => ({ level, text: `corral server would not start: ${why}` }));
    const others = 'zkServer and the unit of init --from apply java.env and zookeeper-env.sh';
    const advice =
      level === 'note' ? '' : ". If you use one of them, check as the server's user with --run-start-files";
    return [...found, { level: 'note', text: others + advice }];
  }
}

async function review(argv: string[], java: Inspected, own: ProcessState, options: ReviewOptions): Promise<Findings> {
  const { back, isTakeover, isStartedHere = false } = options;
  const input = { argv, env: serverEnv(java), cwd: java.cwd };
  const found = await reviewStartup(input);
  if (found.some(({ level }) => level === 'problem')) return [...(await foreignAddresses(input)), ...found];
  const loaded = loadConfig(input);
  for (const text of voteNotes(loaded)) found.push({ level: 'note', text });
  if (back === true) return found;
  const old = await findOldServer(loaded);
  for (const text of switchProblems(loaded, java, old?.answer)) found.push({ level: 'problem', text });
  if (java.isRunning)
    for (const text of relativeDirectories(loaded, own.cwd))
      found.push({ level: isTakeover === true ? 'note' : 'problem', text });
  return [...found, ...(await rehearseSwitch({ input, loaded, old, isStartedHere }))];
}

/** The unit of `init --from` keeps ZooKeeper's working directory. Any other start has that of its caller. */
function relativeDirectories({ config, sources, configFile }: LoadedConfig, cwd: string): string[] {
  return (['dataDir', 'dataLogDir'] as const).flatMap((name) => {
    const written = settingsIn(configFile!).findLast(({ key }) => key === name)?.value;
    if (written === undefined || isAbsolute(written)) return [];
    const here = resolve(cwd, written);
    if (physical(here) === physical(config[name])) return [];
    return [
      `${sources[name]}: ${name} is relative. ZooKeeper uses ${config[name]}, but a server that is started in ${cwd} ` +
        `would use ${here}. Write ${name}=${propertyValue(config[name])}`,
    ];
  });
}
