// Runs the console until it is interrupted. Its clusters are that of the command line, and the saved contexts.

import { resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { startConsole } from '@corral/admin';
import { setV8Flags } from '@corral/member';
import { formatHostPort } from '@corral/protocol';
import { shellQuote } from '@corral/text';
import { checkedContext, readContexts } from '../../connection/contexts.ts';
import { serversOf } from '../../connection/servers.ts';
import { resolveTarget } from '../../connection/target.ts';
import type { Target } from '../../connection/target.ts';
import { UsageError, hasCode } from '../../lib/exit-codes.ts';
import { report } from '../../lib/output.ts';
import { warn } from '../../lib/user-input.ts';
import { aborted, line } from '../../lib/verb.ts';
import { openHistory, suggested } from '../history/source.ts';
import type { Invocation } from '../history/source.ts';
import { Cluster } from './cluster.ts';

export interface ConsoleFlags {
  readonly write?: boolean;
  readonly port?: number;
  readonly scanRate: number;
  readonly dataDir?: string;
  readonly dataLogDir?: string;
}

const defaultPort = 8181;

export async function serve(invocation: Invocation<ConsoleFlags>): Promise<void> {
  const { globals, context } = invocation;
  // By default, the garbage of a scan grows the heap to four times the size of the child lists that it holds.
  setV8Flags('small', context.env);
  const first = await firstCluster(invocation);
  const clusters = [first, ...(await savedClusters(invocation)).filter(({ name }) => name !== first.name)];
  try {
    await first.check().catch((error: unknown) => {
      const { cause, message } = error as Error;
      // A server may come back, but a wrong password stays wrong.
      if (hasCode(cause, 'AuthFailed')) throw cause;
      warn(context, `${message}; the console keeps trying`);
    });
    const [server, interrupted] = [await listen(clusters, invocation), context.interrupted()];
    const value = { url: server.url, cluster: first.name, write: first.isWritable };
    const mode = first.isWritable ? 'with write access' : 'read-only (--write allows changes)';
    context.stderr.write(line(`Console for ${first.name}, ${mode}. Keep this address private; Ctrl-C stops it.`));
    await report(context, globals.output, { value, rows: [value], text: () => line(server.url) });
    await aborted(interrupted);
    first.link.stopping.abort();
    await finishWrites(server.writes, invocation).finally(() => server.close());
  } finally {
    await Promise.all(clusters.map(({ link }) => link.close()));
  }
}

/** Waits for all writes, and throws if one has failed. */
async function finishWrites(writes: ReadonlySet<Promise<unknown>>, { context }: Invocation<ConsoleFlags>) {
  if (writes.size > 0) warn(context, 'waiting for a subtree write to finish; Ctrl-C again leaves it half done');
  const results: PromiseSettledResult<unknown>[] = [];
  while (writes.size > 0) {
    results.push(...(await Promise.allSettled(writes)));
    // Lets the responses go out.
    await setImmediate();
  }
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

async function listen(clusters: readonly Cluster[], { flags: { port }, context }: Invocation<ConsoleFlags>) {
  const onError = (error: unknown): void => warn(context, `a request failed: ${String(error)}`);
  try {
    return await startConsole({ clusters, onError, port: port ?? defaultPort });
  } catch (error) {
    if (!hasCode(error, 'EADDRINUSE')) throw error;
    if (port !== undefined) throw new UsageError(`port ${port} is in use; choose another with --port`);
    return startConsole({ clusters, onError, port: 0 });
  }
}

/** A connection string may hold a password, so it is not shown as given. */
function nameOf(target: Target): string {
  if (target.context !== undefined && target.isServerNamed !== true) return target.context;
  const { endpoints, chroot } = serversOf(target);
  return endpoints.map(formatHostPort).join() + chroot;
}

const historyOptionsOf = ({ dataDir, dataLogDir }: ConsoleFlags): string =>
  Object.entries({ '--data-dir': dataDir, '--data-log-dir': dataLogDir })
    .flatMap(([flag, dir]) => (dir === undefined ? [] : [flag, shellQuote(resolve(dir))]))
    .join(' ');

async function firstCluster(invocation: Invocation<ConsoleFlags>): Promise<Cluster> {
  const [{ flags }, { target, timeout }] = [invocation, invocation.globals];
  const history = (flags.dataDir ?? flags.dataLogDir) === undefined ? undefined : () => openHistory(invocation);
  await history?.();
  return new Cluster({
    name: nameOf(target),
    command: suggested({ ...invocation, flags: {} }),
    historyOptions: history && historyOptionsOf(flags),
    server: target.server,
    target: () => Promise.resolve(target),
    isWritable: flags.write === true,
    scanRate: flags.scanRate,
    timeout,
    history,
  });
}

/** They get neither --auth nor CORRAL_AUTH, which are meant for the first cluster. */
async function savedClusters({ flags, globals, context }: Invocation<ConsoleFlags>): Promise<Cluster[]> {
  const withoutAuth = { ...context, env: { ...context.env, CORRAL_AUTH: undefined } };
  const shared = { isWritable: false, scanRate: flags.scanRate, timeout: globals.timeout };
  const saved = await readContexts(context).catch((error: unknown) => warn(context, (error as Error).message));
  return Object.entries(saved?.contexts ?? {}).flatMap(([name, entry]) => {
    const target = async (): Promise<Target> => {
      const now = await resolveTarget({ server: undefined, context: name, auth: [] }, withoutAuth);
      if (now.server !== entry.server)
        throw new UsageError('the context has other servers now; restart corral console');
      return now;
    };
    try {
      const command = `corral --context ${shellQuote(name)}`;
      return new Cluster({ ...shared, name, command, target, server: checkedContext(name, entry, context).server });
    } catch (error) {
      warn(context, `the context "${name}" is left out: ${(error as Error).message}`);
      return [];
    }
  });
}
