// corral cluster add | remove | reconfig. Previews the effect on the quorum, asks for confirmation if fault tolerance
// drops, and submits the change conditional on the previewed configuration version.

import { askMember } from '@corral/admin-client';
import { EnsembleConfigError, parseEnsembleConfig, sameMembers, zxidHex } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import type { CallOptions, Client, ZkErrorCode } from '@corral/client';
import { preview, previewJson, reconfigAdvice, withSilentJoiners } from '@corral/doctor';
import type { Change, MemberStatus, Preview } from '@corral/doctor';
import type { Context } from '../../lib/context.ts';
import { UsageError, advising } from '../../lib/exit-codes.ts';
import { printJson } from '../../lib/output.ts';
import { serverText } from '../../lib/server-text.ts';
import { withClient } from '../../connection/with-client.ts';
import type { GlobalOptions, Task } from '../../connection/with-client.ts';
import { serversOf, withSession } from '../../connection/servers.ts';
import { survey } from '../../ensemble/status.ts';
import { previewText, withAbsentVoters } from './change.ts';
import { endpointOf, refusalsOf, unableMembers, unableOthers } from './unable-members.ts';
import type { Unable } from './unable-members.ts';

export interface ReconfigureFlags {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

/** Timeout for probing a server, which should be on the same network. */
const queryTimeoutMs = 3000;

/** A rejected reconfiguration with advice as its message. `code` selects the exit code. */
class ReconfigRefused extends Error {
  override readonly name = 'ReconfigRefused';
  readonly code: string;
  constructor(code: string, message: string, cause: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

export async function reconfigure(
  change: Change,
  flags: ReconfigureFlags,
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  const servers = serversOf(globals.target);
  const queryMs = Math.min(globals.timeout, queryTimeoutMs);
  // If the configuration cannot be read, the session below fails with the reason.
  const { members } = await survey(globals, { ...context, stderr: { write: () => undefined } }, { queryMs });
  const unable = await unableMembers(members, servers, queryMs);
  const inSession = sessionWithout(unable, members, globals);
  await inSession(async ({ client, call }) => {
    const before = await currentConfig(client, call);
    const previewed = plan(before, change);
    const [probed, others] = await Promise.all([
      withSilentJoiners(previewed, (at) => askMember(at, servers, queryMs)),
      unableOthers(previewed.after, members, servers, queryMs),
    ]);
    const planned = withAbsentVoters(probed, members);
    const refusals = refusalsOf(planned, new Map([...unable, ...others]), members);
    const isText = globals.output === 'text';
    if (flags.dryRun === true) {
      const warnings = [...planned.warnings, ...refusals.map((text) => `the change would be refused: ${text}`)];
      if (isText) context.stdout.write(previewText({ ...planned, warnings }));
      else await printJson(context, globals.output, { dryRun: true, ...previewJson({ ...planned, warnings }) });
      return;
    }
    if (isText) context.stderr.write(previewText(planned));
    if (refusals.length > 0)
      throw advising(
        new ReconfigRefused('ReconfigDisabled', refusalText(refusals), undefined),
        'cluster transfer-leader',
      );
    if (planned.changesNothing) {
      if (!isText)
        await printJson(context, globals.output, {
          dryRun: false,
          ...previewJson(planned),
          version: zxidHex(before.version),
        });
      return;
    }
    if (planned.lowersTolerance && flags.yes !== true && !(await confirmed(context, globals))) return;
    globals.signal?.throwIfAborted();
    const config = await submit(client, change, planned, globals, inSession);
    const version = zxidHex(config.version);
    if (isText) context.stderr.write(`done: the configuration has version ${version} now\n`);
    else await printJson(context, globals.output, { dryRun: false, ...previewJson(planned), version });
  });
}

type InSession = <T>(work: (task: Task) => Promise<T>) => Promise<T>;

/** Avoids the members that cannot apply a change: they show their own list and version, which the leader would refuse. */
function sessionWithout(unable: Unable, members: readonly MemberStatus[], globals: GlobalOptions): InSession {
  const { target, timeout, signal } = globals;
  const able = members.filter(({ id, state }) => id !== null && state === 'serving' && !unable.has(id));
  if (unable.size === 0 || able.length === 0) return (work) => withClient(globals, 'one command', work);
  return (work) =>
    withSession(target, able.map(endpointOf), timeout, (client) => work({ client, call: { timeout, signal } }));
}

const refusalText = (refusals: readonly string[]): string =>
  [
    'ReconfigDisabled: nothing was changed',
    ...refusals.map((text) => `  ${text}`),
    'Every server that stays or joins needs reconfigEnabled=true, and must be able to write to the directory of its zoo.cfg. ' +
      'Restart them one by one, and only while the others form a quorum (docs/guide/operate/reconfiguration.md)',
  ].join('\n');

/** Previews a membership change. Throws UsageError for an invalid member specification. */
function plan(before: EnsembleConfig, change: Change): Preview {
  try {
    return preview(before, change);
  } catch (error) {
    if (error instanceof EnsembleConfigError) throw new UsageError(error.message, { cause: error });
    throw error;
  }
}

async function currentConfig(client: Client, call: CallOptions): Promise<EnsembleConfig> {
  // Sync before reading the configuration, because the connected server may lag behind the leader.
  await client.sync('/zookeeper/config', call);
  const { config } = await client.getConfig(call);
  if (config === '') {
    throw new ReconfigRefused('Unimplemented', 'the server is standalone: it is not part of an ensemble', undefined);
  }
  return parseEnsembleConfig(config);
}

async function confirmed(context: Context, { target }: GlobalOptions): Promise<boolean> {
  if (context.stdin.isTTY !== true)
    throw new UsageError(`${serverText(target)}: the ensemble would survive fewer failures: confirm with --yes`);
  context.stderr.write(`${serverText(target)}: Do it anyway? [y/N] `);
  for await (const line of context.stdin) return /^y(es)?\s*$/i.test(line.toString());
  return false;
}

async function submit(
  client: Client,
  change: Change,
  planned: Preview,
  globals: GlobalOptions,
  inSession: InSession,
): Promise<EnsembleConfig> {
  const wanted =
    change.kind === 'bulk'
      ? { members: change.members }
      : {
          ...(change.joining.length > 0 ? { joining: change.joining } : {}),
          ...(change.leaving.length > 0 ? { leaving: change.leaving.map(String) } : {}),
        };
  try {
    const fromConfig = BigInt(planned.before.version);
    const { config } = await client.reconfig({ ...wanted, fromConfig }, { timeout: globals.timeout });
    return parseEnsembleConfig(config);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? (error.code as ZkErrorCode) : undefined;
    if (code === undefined) throw error;
    if (isAmbiguous(error)) return outcomeOf(planned, inSession, globals.timeout, error);
    const advice = reconfigAdvice[code];
    if (advice === undefined) throw error;
    throw advising(new ReconfigRefused(code, advice, error), 'cluster status');
  }
}

const isAmbiguous = (error: unknown): boolean => (error as { readonly ambiguous?: boolean }).ambiguous === true;

/**
 * A reconfiguration that changes the leader drops our connection. Reads the configuration to learn whether it
 * committed.
 */
async function outcomeOf(
  planned: Preview,
  inSession: InSession,
  timeoutMs: number,
  error: unknown,
): Promise<EnsembleConfig> {
  const deadline = Date.now() + timeoutMs;
  for (;;) {
    try {
      const now = await inSession(({ client, call }) => currentConfig(client, call));
      if (sameMembers(now, planned.after)) return now;
      const message = `the connection broke, and the configuration has not changed (version ${zxidHex(now.version)}); try again`;
      throw new ReconfigRefused('ConnectionLoss', message, error);
    } catch (failure) {
      if (failure instanceof ReconfigRefused || Date.now() > deadline) throw failure;
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  }
}
