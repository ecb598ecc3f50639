// What the races of views and kept nodes share.

import { filesOf } from '../../../harness/forged-snapshot.ts';
import { copyNodes } from '../../run/operator/backups.ts';
import type { CopiedNode } from '../../run/operator/backups.ts';
import type { Races } from '../../run/race.ts';
import type { Run, Scenario } from '../../run/run.ts';
import { afterEvents } from '../../run/staging.ts';

/** These races take /r for themselves and restart the servers, so they follow a scenario that leaves nothing to check. */
export function viewRaces(races: Races): Scenario {
  async function idle(run: Run): Promise<void> {
    await run.together(2, (actor) => actor.request('exists', () => actor.zk.exists('/r')));
    await run.aftermath();
  }
  return afterEvents(idle, races, async (race) => {
    race.allow(5 * reconnectMs);
    await race.remove('/r');
    await race.write('/r', '');
  });
}

/** Collects what a loop yields. */
export function follow<T>(run: Run, loop: (signal: AbortSignal) => AsyncIterable<T>): { seen: T[] } & AsyncDisposable {
  const seen: T[] = [];
  const stop = new AbortController();
  const collect = async (): Promise<void> => {
    for await (const each of loop(stop.signal)) seen.push(each);
  };
  const done = collect().catch((error: unknown) => run.check(false, `a loop does not throw ${String(error)}`));
  return {
    seen,
    [Symbol.asyncDispose]() {
      stop.abort();
      return done;
    },
  };
}

/** Restarts all servers. With `edit`, they lose their sessions, and have what it makes of each node. */
export async function restartServers(run: Run, downMs: number, edit?: (node: CopiedNode) => CopiedNode): Promise<void> {
  const { members, newDisk } = run;
  if (edit !== undefined) {
    const snapshot = { ...run.backups.restore(), nodes: copyNodes(run).map(edit) };
    for (const name of Object.keys(newDisk)) Reflect.deleteProperty(newDisk, name);
    Object.assign(newDisk, filesOf(snapshot, { isMember: members.length > 0 }));
  }
  const servers = 'members' in run.servers ? members : [run.servers];
  run.isServing = false;
  await Promise.all(servers.map((server) => server.kill()));
  await run.clock.sleep(downMs);
  await Promise.all(servers.map((server) => server.restart({ wipe: edit !== undefined })));
  while (!members.every(({ isServing, role }) => isServing && role !== 'looking')) await run.clock.sleep(50);
  run.isServing = true;
}

type Edit = Partial<Pick<CopiedNode, 'version'>> & {
  readonly text?: string;
  /** Added to the fields of the stat. */
  readonly shift?: Partial<Record<'czxid' | 'mzxid' | 'ctime' | 'mtime', number>>;
};

/** Gives one node a state from another history, as emptied servers can. Resolves when the operator is back. */
export async function forge(run: Run, path: string, { text, version, shift = {} }: Edit): Promise<void> {
  await restartServers(run, 10, (node) => {
    if (node.path !== path) return node;
    const stat = node.stat!;
    const shifted = Object.entries(shift).map(([field, by]) => [field, stat[field as keyof typeof shift] + by]);
    Object.assign(stat, Object.fromEntries(shifted), { version: version ?? node.version });
    return { ...node, version: version ?? node.version, data: text === undefined ? node.data : Buffer.from(text) };
  });
  await run.operate((zk) => zk.exists('/r'));
}

/** Covers the backoff of a client whose servers were down. */
export const reconnectMs = 30_000;
