// Reads the history of a running server with the admin commands `stored_snapshots` and `txn_log`.

import { formatZxid, isSafeZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { askByWord, objectsIn } from '@corral/server/cluster';
import type { Archive } from '@corral/server/history';
import { adminServers, allFailedError, authorizationOf } from '../../admin-client/servers.ts';
import { serversOf } from '../../connection/servers.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { labelsOnServers } from '../backup/labels.ts';
import { isTime } from '../backup/objects.ts';
import { checkHeader, failure, readPage, request } from '../backup/source.ts';
import type { Source } from '../backup/source.ts';

/** Prefers a server that has the log after its oldest snapshot, and then the one that has applied the most. */
export async function openServer(admin: string | undefined, globals: GlobalOptions, memoryMax: number) {
  const authorization = checkHeader(authorizationOf(globals, serversOf(globals.target)));
  const shared = { authorization, timeoutMs: globals.timeout, signal: new AbortController().signal };
  const servers = (await adminServers(admin, globals, 'named')).map((endpoint) => ({ endpoint, ...shared }));
  const results = await Promise.allSettled(servers.map((server) => archiveOf(server, memoryMax)));
  const archives = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  if (results[0].status === 'rejected' && archives.length === 0) throw results[0].reason;
  archives.sort((a, b) => Number(b.hasOldestLog) - Number(a.hasOldestLog) || b.lastZxid - a.lastZxid);
  const responsive = servers.filter((_, at) => results[at].status === 'fulfilled');
  return { archive: archives[0], labels: labelsOnServers(responsive) };
}

async function archiveOf(server: Source, memoryMax: number): Promise<Archive & { readonly hasOldestLog: boolean }> {
  const snapshots = await snapshotsOf(server);
  const { source, lastZxid, time, ttlNodes, reach } = await readPage(server, snapshots[0].zxid as Zxid);
  async function* log(from: number): AsyncGenerator<Uint8Array> {
    for (let after: Zxid | undefined = from as Zxid; after !== undefined;) {
      const page = await readPage(server, after);
      if (page.source !== source) throw failure(server, "the server's data was replaced during the replay");
      yield page.bytes;
      after = page.records.at(-1)?.zxid;
    }
  }
  return {
    snapshots,
    lastZxid,
    lastTime: Math.max(time, Date.now()),
    ttlNodes,
    memoryMax,
    log,
    hasOldestLog: reach === 'follows',
  };
}

async function snapshotsOf(server: Source): Promise<Archive['snapshots']> {
  const { endpoint, authorization, timeoutMs } = server;
  const result = await askByWord(endpoint, 'stored_snapshots', timeoutMs, { headers: { authorization } });
  const listed = objectsIn<'zxid' | 'time'>((result.answer as { snapshots?: unknown } | null)?.snapshots);
  if (listed.length === 0) {
    const error = allFailedError([result]);
    error.message += '\n--data-dir reads the history from the files instead, also for Apache ZooKeeper';
    throw error;
  }
  return listed.map(({ zxid: text, time }) => {
    const zxid = typeof text === 'string' ? Number(text) : NaN;
    if (!isSafeZxid(zxid) || !isTime(time)) throw failure(server, 'the list of snapshots is invalid');
    async function* read(): AsyncGenerator<Uint8Array> {
      yield* (await request(server, `stored_snapshots?zxid=${formatZxid(zxid)}`, timeoutMs)).body;
    }
    return { zxid, time, read };
  });
}
