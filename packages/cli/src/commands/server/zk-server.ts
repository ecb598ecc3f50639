// zkServer.sh [--config <dir>] verb [zoo.cfg]: finds the installation's configuration file and Java options.

import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { binDirOf, isImageConfig, locate } from '../../installation/files.ts';
import { compareWithRunning, lostByRestart } from '../../installation/inspect.ts';
import { readInstallation, serverEnv } from '../../installation/installation.ts';
import type { Installation } from '../../installation/installation.ts';
import { unreadFiles } from '../../installation/unread.ts';
import type { Env } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { configArgument } from './config-argument.ts';
import { verbs } from './verbs.ts';
import type { Service } from './verbs.ts';

export const zkServerUsage = `Usage: zkServer [--config <conf-dir>] {${verbs.join('|')}} [zoo.cfg]\n`;

/** The equivalent call of `corral server`. Undefined where the script would print its usage. Throws UsageError. */
export async function resolveZkServer(service: Service): Promise<Service | undefined> {
  const { argv: words, context, cwd } = service;
  const [confDir, args] = words[0] === '--config' ? [words[1], words.slice(2)] : [undefined, words];
  const verb = verbs.find((known) => known === args[0]);
  if (verb === undefined) return undefined;
  if (verb === 'version' || args.includes('--help') || args.includes('-h')) return { ...service, argv: args };
  const { env, script } = context;
  const binDir = binDirOf(script, env);
  // For a restart, Apache's script calls itself with `start`.
  const seen = verb === 'restart' ? args.with(0, 'start') : args;
  const found = await readInstallation({ role: 'server', binDir, confDir, args: seen, env, cwd, mayRun: true });
  context.stderr.write(found.output ?? '');
  // A broken start file must not keep anyone from stopping the server.
  const starts = verb !== 'stop' && verb !== 'status';
  if (starts && found.doubts.length > 0) throw new UsageError(found.doubts.join('\n'));
  for (const doubt of found.doubts) context.stderr.write(`warning: ${doubt}\n`);
  const expectsFile = [confDir, env['ZOOCFGDIR'], env['ZOOCFG'], ...found.files].some(Boolean);
  const argv = withConfigFile(args.slice(1), found, { env, starts, expectsFile });
  const file = configArgument(argv);
  const beside = file === undefined ? [] : unreadFiles(dirname(locate(found.cwd, file)), found.files);
  const unread = starts ? [...compareWithRunning([...found.unread, ...beside], file, found.cwd)] : [];
  if (file !== undefined && verb === 'restart') unread.push(...lostByRestart(locate(found.cwd, file), found));
  context.enter?.(found);
  const again = [...service.command, script ?? 'zkServer', ...words.slice(0, -args.length), 'start-foreground'];
  return {
    ...service,
    argv: [verb, ...argv],
    cwd: found.cwd,
    context: { ...context, env: serverEnv({ ...found, unread }) },
    ...(found.files.length > 0 && { foreground: [...again, ...argv] }),
  };
}

function withConfigFile(
  argv: readonly string[],
  { variables, cwd }: Installation,
  { env, starts, expectsFile }: { readonly env: Env; readonly starts: boolean; readonly expectsFile: boolean },
): readonly string[] {
  const given = configArgument(argv);
  if (given !== undefined) {
    const places = [locate(cwd, variables['ZOOCFGDIR'] ?? '', given), locate(cwd, given)];
    if (basename(given) !== given) places.reverse();
    return given === argv[0] ? [places.find(existsSync) ?? places[0], ...argv.slice(1)] : argv;
  }
  const file = variables['ZOOCFG'] ? locate(cwd, variables['ZOOCFG']) : undefined;
  const isOfImage = isImageConfig(file, env);
  if (file !== undefined && existsSync(file)) return isOfImage ? argv : [file, ...argv];
  const hasFlag = argv.some((word) => /^(--data-dir|-D(zookeeper\.)?dataDir)(=|$)/.test(word));
  if (hasFlag || ((isOfImage || !expectsFile) && (env['ZOO_DATA_DIR'] || !starts))) return argv;
  throw new UsageError(
    `${file ?? 'zoo.cfg'}: there is no such file; name its directory with --config or ZOOCFGDIR, or run corral server for the defaults`,
  );
}
