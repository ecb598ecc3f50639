// corral watch <path>. Survives reconnects and session expiry; a `reset` event means that changes may have been missed.

import type { Command } from 'commander';
import type { CallOptions, Client, StreamEvent } from '@corral/client';
import { runScript } from '../../lib/child.ts';
import type { Context } from '../../lib/context.ts';
import { dataJson, hex, printJson } from '../../lib/output.ts';
import { ifExists } from '../../nodes/walk.ts';
import { examples, line } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';

interface WatchFlags {
  readonly recursive?: boolean;
  readonly exec?: string;
}

export function registerWatch(program: Command, context: Context): void {
  const watching = program
    .command('watch')
    .argument('<path>')
    .option('-R, --recursive', 'also watch all descendants')
    .option('--exec <command>', 'run on every change, with CORRAL_EVENT and CORRAL_PATH set and the data on stdin')
    .description('print changes of a node until interrupted')
    .action(async (path: string, options: WatchFlags, command: Command) => {
      const globals = globalsOf(command);
      const signal = context.interrupted();
      // No timeout: like the watch, the read after an event must outlast an outage.
      const call: CallOptions = { timeout: Infinity, signal };
      await withClient(globals, 'until interrupted', async ({ client }) => {
        client.on('state', (state) => context.stderr.write(line(state)));
        const events = client.watch(path, { recursive: options.recursive === true, signal });
        await events.ready;
        context.stderr.write(line(`watching ${path}`));
        const handle = async (event: StreamEvent): Promise<void> => {
          if (options.exec !== undefined) {
            await execute(options.exec, client, event, call, context);
            return;
          }
          const t = new Date().toISOString();
          if (globals.output === 'text') context.stdout.write(line(`${t} ${event.type} ${event.path}`));
          else await printJson(context, 'ndjson', { t, ...(await describe(client, event, call)) });
        };
        for await (const event of events) {
          await handle(event).catch((error: unknown) => {
            if (!signal.aborted) throw error;
          });
        }
      });
    });
  examples(watching, 'watch -R /config', 'watch /config --exec ./reload.sh', 'watch -R / -o ndjson | jq .path');
}

/** Runs the --exec command for one event, while later events wait. A failure is reported, and the watch continues. */
async function execute(
  script: string,
  client: Client,
  { type, path }: StreamEvent,
  call: CallOptions,
  context: Context,
): Promise<void> {
  const found = type === 'created' || type === 'changed' ? await ifExists(client.get(path, call)) : null;
  const env = { ...context.env, CORRAL_EVENT: type, CORRAL_PATH: path };
  const input = found?.data ?? '';
  call.signal?.throwIfAborted();
  const code = await runScript(script, [], { env, input });
  if (code !== 0) context.stderr.write(line(`${script} exited with ${code} after ${type} ${path}`));
}

/** Adds the node's current data, which may be newer than the event. */
async function describe(client: Client, event: StreamEvent, call: CallOptions): Promise<object> {
  const { type, path } = event;
  const shown = { type, path, zxid: event.zxid === null ? null : hex(event.zxid) };
  if (type !== 'created' && type !== 'changed') return shown;
  try {
    const found = await client.get(path, call);
    return { ...shown, version: found.stat.version, ...dataJson(found) };
  } catch (error) {
    // Report the event even if the node is now deleted or unreadable.
    if (error instanceof Error && 'code' in error && (error.code === 'NoNode' || error.code === 'NoAuth')) return shown;
    throw error;
  }
}
