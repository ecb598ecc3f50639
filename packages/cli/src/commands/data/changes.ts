// corral changes <path>: prints the change stream, and resumes it on another member after a failure.

import { isOutOfSync, unanswered } from '@corral/admin-client';
import { changes } from '@corral/client';
import type { ChangeEvent, ChangeStreamError, NodeChange } from '@corral/client';
import { formatHostPort } from '@corral/protocol';
import type { Command } from 'commander';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import type { Admin } from '../../admin-client/admin-ports.ts';
import { AdminError, linesOf } from '../../admin-client/failures.ts';
import { identityOf, saslLoginOf } from '../../admin-client/passwords.ts';
import { serversOf } from '../../connection/servers.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, UsageError, advising, hasCode } from '../../lib/exit-codes.ts';
import { dataJson, hex, printJson } from '../../lib/output.ts';
import { examples, line, lines } from '../../lib/verb.ts';
import { parsePastMoment } from '../../lib/values.ts';

interface ChangesFlags {
  readonly since?: string;
  readonly follow: boolean;
  readonly admin?: string;
}

export function registerChanges(program: Command, context: Context): void {
  const command = program
    .command('changes')
    .argument('[path]', 'root of the subtree', '/')
    .option('--since <position>', 'start after the position of an event, a zxid or a time such as 10m, or at "oldest"')
    .option('--no-follow', 'exit after the last committed transaction')
    .option('--admin <host:port,...>', 'AdminServers to read from (default: those of --server)')
    .description('print every committed change of a subtree, with its value')
    .action((path: string, flags: ChangesFlags, command: Command) => print(path, flags, globalsOf(command), context));
  examples(command, 'changes /app', 'changes /app --since 10m --no-follow', 'changes / --since oldest -o ndjson');
}

const urlOf = (server: Admin): string =>
  `${server.tls === undefined ? 'http' : 'https'}://${formatHostPort(server)}${server.commandUrl?.replace(/\/commands$/, '') ?? ''}`;

/** One line for each reason. Node's text has a closed port's address, and OpenSSL's a thread id and a source line. */
function messageOf({ message, failures }: Pick<ChangeStreamError, 'message' | 'failures'>): string {
  const each = failures?.map(({ url, reason, cause }) => {
    const result = unanswered(url, cause, 0);
    return { at: url, reason: result.listener === undefined ? reason : result.reason! };
  });
  return each === undefined ? message : linesOf(each).join('\n');
}

/** Gives an error of the stream its exit code, and the data for advice. */
function explained(error: unknown, servers: readonly Admin[], { courier }: AdminPorts): unknown {
  const message = messageOf(error as Error);
  if (hasCode(error, 'BadArguments')) return new UsageError(`--since: ${message.replace(/^after: /, '')}`);
  const code = (['ConnectFailed', 'NoAuth'] as const).find((one) => hasCode(error, one));
  if (code === undefined) return error;
  if (isOutOfSync(message)) return advising(new CodedError(code, `${message}\nrun corral doctor`), 'doctor');
  const failures = servers.map((server) => {
    const cause = (error as ChangeStreamError).failures?.find(({ url }) => url === urlOf(server))?.cause;
    return { ...unanswered(formatHostPort(server), cause, 0), reason: message, code };
  });
  const withheld = code === 'NoAuth' ? servers.map((server) => courier.withheldAt(server)).find(Boolean) : undefined;
  return Object.assign(new AdminError(failures, { alternative: withheld }), { message });
}

async function print(path: string, flags: ChangesFlags, globals: GlobalOptions, context: Context): Promise<void> {
  if (!path.startsWith('/')) throw new UsageError(`the path ${path} must start with /`);
  // The server would correct a time without a zone with its own offset, not with the user's.
  if (flags.since !== undefined && /:|^\d{4}-/.test(flags.since)) parsePastMoment(flags.since, '--since');
  const ports = new AdminPorts(globals);
  const servers = await ports.find(flags.admin);
  await follow(path, flags, { ports, servers }, globals, context).catch((error: unknown) => {
    throw explained(error, servers, ports);
  });
}

async function follow(
  path: string,
  flags: ChangesFlags,
  { ports, servers }: { readonly ports: AdminPorts; readonly servers: readonly Admin[] },
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  const chroot = serversOf(globals.target).chroot.replace(/\/$/, '');
  let isSuspended = false;
  const events = changes(servers.map(urlOf), path === '/' ? chroot || '/' : chroot + path, {
    after: flags.since,
    follow: flags.follow,
    authorization: saslLoginOf(globals.target) ?? identityOf(globals.target),
    timeout: flags.follow ? undefined : globals.timeout,
    signal: context.interrupted(),
    fetch: (url, init) => ports.fetch(servers.find((server) => url.startsWith(`${urlOf(server)}/`))!)(url, init),
    onRetry(error) {
      if (!isSuspended && error.code === 'ConnectFailed') context.stderr.write(`${messageOf(error)}\nreconnecting\n`);
      isSuspended = true;
      ports.retry();
    },
  });
  let position: string | undefined;
  for await (const event of events) {
    if (flags.follow && (isSuspended || position === undefined))
      context.stderr.write(line(`following ${path} after ${hex(event.zxid)}`));
    isSuspended = false;
    // When this stream ends, a member that was silent may be the only one left.
    ports.retry();
    ({ position } = event);
    await context.beforeShortWrite?.();
    if (globals.output === 'text') context.stdout.write(eventText(event, chroot));
    else await printJson(context, 'ndjson', eventJson(event, chroot));
  }
  await context.written?.();
  if (position !== undefined && globals.output === 'text')
    context.stderr.write(line(`continue with --since ${position}`));
}

function changeJson(
  { data, ...change }: NodeChange,
  chroot: string,
): Omit<NodeChange, 'data'> & { data?: string | null; encoding?: string } {
  const value = data === undefined ? undefined : dataJson({ data: data ?? new Uint8Array(), hasData: data !== null });
  return { ...change, path: change.path.slice(chroot.length) || '/', ...value };
}

const eventJson = (event: ChangeEvent, chroot: string): object => ({
  ...event,
  zxid: hex(event.zxid),
  ...(event.type === 'txn' && { changes: event.changes.map((change) => changeJson(change, chroot)) }),
});

function eventText(event: ChangeEvent, chroot: string): string {
  if (event.type === 'reset') return line(`reset at ${hex(event.zxid)}: ${event.detail}`);
  if (event.type !== 'txn') return '';
  return lines(
    event.changes.map((change) => {
      const { op, path, data, encoding, withheld } = changeJson(change, chroot);
      const value = withheld ? '(withheld)' : encoding === 'base64' ? `base64:${data}` : data;
      return `${event.time.toISOString()} ${hex(event.zxid)} ${op} ${path}${value ? ` ${value}` : ''}`;
    }),
  );
}
