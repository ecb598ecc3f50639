// corral config get | set | diff: the settings of running servers. The servers validate and apply changes.

import { objectsIn, textOf } from '@corral/admin-client';
import type { AdminResult } from '@corral/admin-client';
import type { AdminSetting, AdminSettingChange } from '@corral/protocol';
import { Option } from 'commander';
import type { Command } from 'commander';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { allFailedError } from '../../admin-client/failures.ts';
import { tableText } from '../../lib/text-table.ts';
import type { Context } from '../../lib/context.ts';
import { ProblemsFound, UsageError, advising } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { examples, lines } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';

interface Options {
  readonly admin?: string;
  readonly all?: boolean;
  readonly hot?: boolean;
}

type Setting = Pick<AdminSetting, 'key' | 'value' | 'started' | 'source' | 'hot'>;

interface Server {
  /** The server's display name: `server 2`, or the address of a standalone server. */
  readonly name: string;
  readonly settings: ReadonlyMap<string, Setting>;
}

const adminOption = ['--admin <host:port,...>', 'AdminServers to ask (default: that of each --server)'] as const;
const allOption = (): Option => new Option('--all', 'also every other member').conflicts('admin');

export function registerConfig(program: Command, context: Context): void {
  const config = program.command('config').description('show, change and compare the settings of running servers');
  config
    .command('get')
    .argument('[key...]', 'a zoo.cfg key, or a prefix followed by *')
    .option(...adminOption)
    .addOption(allOption())
    .option('--hot', 'only the settings that can be changed without a restart')
    .description('show the current values, and whether a change needs a restart')
    .action((keys: string[], options: Options, command: Command) => get(keys, options, globalsOf(command), context));
  config
    .command('set')
    .argument('<key=value...>')
    .option(...adminOption)
    .addOption(allOption())
    .description('change hot settings until the next restart, atomically per server; needs an admin identity')
    .action((pairs: string[], options: Options, command: Command) => set(pairs, options, globalsOf(command), context));
  config
    .command('diff')
    .option('--admin <host:port,...>', 'AdminServers to ask (default: that of every member)')
    .description('show settings that differ between members or have changed since startup')
    .action((options: Options, command: Command) => diff(options, globalsOf(command), context));
  examples(
    config,
    'config get --hot',
    "config get logLevel 'budget.*' --all",
    'config set logLevel=debug --admin zk2:8080',
    'config set maxClientCnxns=200 snapCount=50000 --all',
    'config diff',
  );
}

const nameOf = ({ at, answer }: AdminResult<'settings' | 'set_settings'>): string =>
  typeof answer?.server_id === 'number' && answer.server_id > 0 ? `server ${answer.server_id}` : at;

const shown = (value: string | null | undefined): string => (value === undefined ? '?' : (value ?? '(unset)'));

async function read(
  { admin, all }: Options,
  globals: GlobalOptions,
): Promise<{ servers: Server[]; failed: AdminResult[] }> {
  const ports = new AdminPorts(globals);
  const endpoints = await ports.find(admin, all === true ? 'all members' : 'named');
  const result = await Promise.all(endpoints.map((one) => ports.ask(one, 'settings')));
  const servers = new Map<string, Server>(); // two names may lead to the same server
  const failed: AdminResult[] = [];
  for (const one of result) {
    const rows = objectsIn<keyof Setting>(one.answer?.settings).map((row) => ({
      key: textOf(row.key) ?? '',
      value: textOf(row.value),
      started: textOf(row.started),
      source: textOf(row.source) ?? '',
      hot: row.hot === true,
    }));
    if (rows.length === 0) failed.push(one);
    else servers.set(nameOf(one), { name: nameOf(one), settings: new Map(rows.map((row) => [row.key, row])) });
  }
  if (servers.size === 0) throw allFailedError(failed);
  return { servers: [...servers.values()], failed };
}

/** Fails when the output is incomplete because a server gave no answer. */
function failIfIncomplete(failed: readonly AdminResult[]): void {
  const cause = allFailedError(failed);
  if (failed.length > 0) throw new ProblemsFound(cause.message, { cause });
}

/** One table row for each setting that any server reports, since releases differ in their settings. */
function rowsOf(
  servers: readonly Server[],
): { key: string; hot: boolean; values: Record<string, string | null | undefined> }[] {
  const all = new Map(servers.flatMap(({ settings }) => [...settings]));
  return [...all.values()].map(({ key, hot }) => ({
    key,
    hot,
    values: Object.fromEntries(servers.map(({ name, settings }) => [name, settings.get(key)?.value])),
  }));
}

const valuesTable = (servers: readonly Server[], rows: ReturnType<typeof rowsOf>): string =>
  tableText([
    ['KEY', 'CHANGE', ...servers.map(({ name }) => name)],
    ...rows.map(({ key, hot, values }) => [
      key,
      hot ? 'hot' : 'restart',
      ...servers.map(({ name }) => shown(values[name])),
    ]),
  ]);

async function get(keys: readonly string[], options: Options, globals: GlobalOptions, context: Context): Promise<void> {
  const { servers, failed } = await read(options, globals);
  const fits = (wanted: string, key: string): boolean =>
    wanted.endsWith('*') ? key.startsWith(wanted.slice(0, -1)) : key === wanted;
  const all = rowsOf(servers);
  const unknown = keys.find((wanted) => !all.some(({ key }) => fits(wanted, key)));
  if (unknown !== undefined)
    throw advising(
      new UsageError(`${unknown}: there is no such setting; \`corral config get\` lists all`),
      'config get',
    );
  const rows = all.filter(
    ({ key, hot }) => (hot || options.hot !== true) && (keys.length === 0 || keys.some((wanted) => fits(wanted, key))),
  );
  await report(context, globals.output, { value: rows, rows, text: () => valuesTable(servers, rows) });
  failIfIncomplete(failed);
}

async function diff(options: Options, globals: GlobalOptions, context: Context): Promise<void> {
  const { servers, failed } = await read({ ...options, all: true }, globals);
  const between = rowsOf(servers).filter(({ values }) => new Set(Object.values(values)).size > 1);
  const sinceStart = servers.flatMap(({ name, settings }) =>
    [...settings.values()]
      .filter(({ value, started }) => value !== started)
      .map(({ key, value, started, source }) => ({ server: name, key, value, started, source })),
  );
  const betweenText = (): string => {
    if (servers.length === 1) return lines([`Only ${servers[0].name} responded, so no servers are compared.`]);
    if (between.length === 0) return lines(['The servers have the same settings. Secrets are not compared.']);
    return lines(['Different between the servers (secrets are not compared):']) + valuesTable(servers, between);
  };
  const sinceStartText = (): string =>
    sinceStart.length === 0
      ? lines(['Nothing was changed since the start.'])
      : lines(['Changed since the start, and lost at the next restart:']) +
        tableText([
          ['SERVER', 'KEY', 'NOW', 'AT THE START', 'FROM'],
          ...sinceStart.map((row) => [row.server, row.key, shown(row.value), shown(row.started), row.source]),
        ]);
  await report(context, globals.output, {
    value: { between, sinceStart },
    text: () => `${betweenText()}\n${sinceStartText()}`,
  });
  failIfIncomplete(failed);
}

function queryOf(pairs: readonly string[]): URLSearchParams {
  const query = new URLSearchParams();
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    if (at < 1)
      throw advising(new UsageError('expected key=value, as in `corral config set logLevel=debug`'), 'config set');
    if (query.has(pair.slice(0, at))) throw new UsageError(`${pair.slice(0, at)} is given twice`);
    query.set(pair.slice(0, at), pair.slice(at + 1));
  }
  return query;
}

async function set(
  pairs: readonly string[],
  { admin, all }: Options,
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  const command = `set_settings?${queryOf(pairs).toString()}` as const;
  const results = new Map<string, { server: string; changes: AdminSettingChange[]; notices: string[] }>();
  const failed: AdminResult[] = [];
  const ports = new AdminPorts(globals);
  // Sequential: if two addresses reach the same server, only the first response has the old value.
  for (const endpoint of await ports.find(admin, all === true ? 'all members' : 'named')) {
    const result = await ports.ask<'set_settings'>(endpoint, command, { method: 'POST' });
    const { changes: reported, notices } = result.answer ?? {};
    const changes = objectsIn<keyof AdminSettingChange>(reported).map(({ key, before, value, keep }) => ({
      key: textOf(key) ?? '',
      before: textOf(before),
      value: textOf(value),
      keep: textOf(keep) ?? '',
    }));
    const server = nameOf(result);
    if (changes.length === 0) failed.push(result);
    else if (!results.has(server))
      results.set(server, {
        server,
        changes,
        notices: Array.isArray(notices) ? notices.flatMap((one) => textOf(one) ?? []) : [],
      });
  }
  if (results.size === 0) throw allFailedError(failed);
  const rows = [...results.values()];
  const text = (): string =>
    lines([
      ...rows.flatMap(({ server, changes, notices }) => [
        ...changes.map(({ key, before, value }) => `${server}: ${key}: ${shown(before)} -> ${shown(value)}`),
        ...notices.map((notice) => `${server}: ${notice}`),
      ]),
      'This lasts until the server restarts. To keep it:',
      ...new Set(rows.flatMap(({ changes }) => changes.map(({ keep }) => `  ${keep}`))),
    ]);
  await report(context, globals.output, { value: rows, rows, text });
  failIfIncomplete(failed);
}
