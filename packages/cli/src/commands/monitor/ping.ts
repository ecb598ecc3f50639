import type { Command } from 'commander';
import { parseAddress } from '@corral/client';
import type { Endpoint } from '@corral/client';
import { formatHostPort } from '@corral/protocol';
import { AllUnreachable, ProblemsFound } from '../../lib/exit-codes.ts';
import { tableText } from '../../lib/text-table.ts';
import { withSession } from '../../connection/servers.ts';
import type { Context } from '../../lib/context.ts';
import { report } from '../../lib/output.ts';
import { parseCount } from '../../lib/values.ts';
import { examples } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { ifAllowed } from '../../nodes/walk.ts';

interface Row {
  readonly server: string;
  readonly connectMs: number | null;
  readonly minMs: number | null;
  readonly avgMs: number | null;
  readonly maxMs: number | null;
  readonly problem: string | null;
}

export function registerPing(program: Command, context: Context): void {
  const command = program
    .command('ping')
    .option('--count <n>', 'number of requests to send to each server', '10')
    .description('measure the connect time and request latency of each server')
    .action(async (flags: { count: string }, command: Command) => {
      const globals = globalsOf(command);
      const count = Math.max(1, parseCount(flags.count));
      const { endpoints } = parseAddress(globals.server);
      const rows: Row[] = [];
      for (const endpoint of endpoints) rows.push(await ping(endpoint, count, globals));
      await report(context, globals.output, { value: rows, rows, text: () => tableText([head, ...rows.map(cells)]) });
      const failed = rows.filter(({ problem }) => problem !== null).length;
      const Failure = failed === rows.length ? AllUnreachable : ProblemsFound;
      if (failed > 0) throw new Failure(`${failed} of ${rows.length} servers do not answer`);
    });
  examples(command, 'ping', 'ping -s zk1:2181,zk2:2181,zk3:2181 --count 100');
}

const round = (ms: number): number => Math.round(ms * 100) / 100;

async function ping(endpoint: Endpoint, count: number, globals: GlobalOptions): Promise<Row> {
  const server = formatHostPort(endpoint);
  const began = performance.now();
  try {
    const { target, timeout } = globals;
    return await withSession(target, [endpoint], timeout, async (client) => {
      const connectMs = round(performance.now() - began);
      const times: number[] = [];
      for (let n = 0; n < count; n++) {
        const sent = performance.now();
        await ifAllowed(client.exists('/', { timeout })); // NoAuth is a round trip too
        times.push(performance.now() - sent);
      }
      const sum = times.reduce((total, time) => total + time, 0);
      const [minMs, avgMs, maxMs] = [Math.min(...times), sum / count, Math.max(...times)].map(round);
      return { server, connectMs, minMs, avgMs, maxMs, problem: null };
    });
  } catch (error) {
    return { server, connectMs: null, minMs: null, avgMs: null, maxMs: null, problem: (error as Error).message };
  }
}

const head = ['SERVER', 'CONNECT ms', 'MIN', 'AVG', 'MAX', ''];
const cells = ({ server, connectMs, minMs, avgMs, maxMs, problem }: Row): string[] => [
  server,
  ...[connectMs, minMs, avgMs, maxMs].map((ms) => (ms === null ? '-' : String(ms))),
  problem ?? '',
];
