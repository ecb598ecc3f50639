// Reads the history of running servers with the admin commands `stored_snapshots` and `txn_log`. Committed transactions
// are the same on all members, so what one lacks is read from another.

import { objectsIn } from '@corral/admin-client';
import { isEpochStart, logHeaderBytes } from '@corral/core/storage';
import { failsTrial, missingText } from '@corral/history';
import type { Archive } from '@corral/history';
import { ProtocolError, formatZxid, isSafeZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { runsIn } from '@corral/storage';
import type { ClientLabels, LogPiece, Selection } from '@corral/storage';
import type { Admin, AdminPorts } from '../../admin-client/admin-ports.ts';
import { AdminError, allFailedError } from '../../admin-client/failures.ts';
import type { Failure } from '../../admin-client/failures.ts';
import { labelsOnServers } from '../backup/labels.ts';
import { isTime } from '../backup/objects.ts';
import { SourceFailed, failure, mayRetry, readPage, request } from '../backup/source.ts';
import type { Page, Source } from '../backup/source.ts';
import { withLastDownloads } from './last-downloads.ts';

interface Member extends Pick<Page, 'source' | 'lastZxid' | 'time' | 'ttlNodes'> {
  readonly server: Source;
  readonly snapshots: Archive['snapshots'];
  /** True if it has the log after its oldest snapshot. */
  readonly hasOldestLog: boolean;
}

export interface MembersHistory {
  readonly archive: Archive;
  readonly labels: ClientLabels;
  /** The members that could not be read. */
  readonly failed: readonly Failure[];
}

type MemberPage = Page & Pick<Member, 'server'>;

const fromFiles = '--data-dir reads the history from the files instead, also for Apache ZooKeeper';

/** Throws AdminError if no member can be read. */
export async function openMembers(
  ports: AdminPorts,
  endpoints: readonly Admin[],
  memoryMax: number,
): Promise<MembersHistory> {
  const shared = { ports, authorization: await ports.dataLogin(endpoints), signal: new AbortController().signal };
  const results = await Promise.all(
    endpoints.map((endpoint) =>
      memberOf({ endpoint, ...shared }).catch((error: unknown) => {
        if (error instanceof AdminError) return error;
        throw error;
      }),
    ),
  );
  const found = results.filter((result): result is Member => !(result instanceof AdminError));
  const failed = results.flatMap((result) => (result instanceof AdminError ? result.failures : []));
  if (found.length === 0) throw new AdminError(failed, { alternative: fromFiles });
  const [{ source, lastZxid, time, ttlNodes }] = found.sort((a, b) => b.lastZxid - a.lastZxid);
  const members = found.filter((member) => member.source === source);
  const archive: Archive = {
    snapshots: snapshotsOfAll(members),
    lastZxid,
    lastTime: Math.max(time, Date.now()),
    ttlNodes,
    memoryMax,
    proven: new Set(),
    contradicts: (last, digest, next) => failsTrial(archive, last, digest, next),
    log: (after, selection) => logOf(members, archive, after, selection),
  };
  return { archive: withLastDownloads(archive), labels: labelsOnServers(members.map(({ server }) => server)), failed };
}

async function memberOf(server: Source): Promise<Member> {
  const snapshots = await snapshotsOf(server);
  const page = await readPage(server, snapshots[0].zxid as Zxid, { keys: [] });
  const { source, lastZxid, time, ttlNodes, reach } = page;
  return { server, snapshots, source, lastZxid, time, ttlNodes, hasOldestLog: reach === 'follows' };
}

/** Starts at the oldest snapshot whose log a member has, if there is one. */
function snapshotsOfAll(members: readonly Member[]): Archive['snapshots'] {
  const starts = members.filter(({ hasOldestLog }) => hasOldestLog).map(({ snapshots }) => snapshots[0].zxid);
  const oldest = starts.length === 0 ? 0 : Math.min(...starts);
  const all = members.flatMap(({ snapshots }) => snapshots).sort((a, b) => a.zxid - b.zxid || a.time - b.time);
  return all.filter(({ zxid }, at) => zxid >= oldest && zxid !== all[at - 1]?.zxid);
}

async function* logOf(
  members: Member[],
  { lastZxid, snapshots }: Archive,
  from: number,
  selection: Selection | undefined,
): AsyncGenerator<LogPiece> {
  const nextSnapshot = (after: number): number => snapshots.find(({ zxid }) => zxid > after)?.zxid ?? lastZxid;
  for (let after = from; after < lastZxid;) {
    const pages = await pagesAfter(members, after, selection);
    const { covered, isSelected, bytes, records } = pages.at(-1)!;
    if (covered === undefined) {
      // An older release does not tell where its log continues.
      const unknown = { upTo: nextSnapshot(after), reason: missingText };
      const [gap] = pages
        .map((page) => ({ ...(page.gap ?? unknown), server: page.server }))
        .sort((a, b) => a.upTo - b.upTo);
      if (pages.some((page) => page.reach === 'follows' && page.lastZxid >= lastZxid)) return;
      // If one member has the end of an epoch and another the start of the next, only the cursor can join them.
      const mayJoin = members.length > 1 && isEpochStart(gap.upTo) && !(await hasLogged(gap.server, after));
      if (!mayJoin) yield { zxid: after + 1, reason: gap.reason };
      after = gap.upTo;
      continue;
    }
    const log = bytes.subarray(records.at(0)?.offset ?? logHeaderBytes);
    for (const run of isSelected ? [{ ...covered, bytes: log }] : runsIn(log)) {
      yield { ...run, previous: run.first === after + 1 ? undefined : after };
      after = run.last;
    }
  }
}

const hasLogged = async (server: Source, zxid: number): Promise<boolean> =>
  !isEpochStart(zxid) && (await readPage(server, (zxid - 1) as Zxid, { keys: [] })).covered !== undefined;

/** Asks the members in turn until one has what follows `after`. Its page is the last, and it is asked first next time. */
async function pagesAfter(members: Member[], after: number, selection: Selection | undefined): Promise<MemberPage[]> {
  const pages: MemberPage[] = [];
  let failed: SourceFailed | undefined;
  for (const member of members.slice()) {
    try {
      const page = await readPage(member.server, after as Zxid, selection);
      if (page.source !== member.source)
        throw failure(member.server, "the server's data was replaced during the replay");
      pages.push({ ...page, server: member.server });
      if (page.covered === undefined) continue;
      members.unshift(...members.splice(members.indexOf(member), 1));
      return pages;
    } catch (error) {
      if (!(error instanceof SourceFailed)) throw error;
      failed ??= error;
    }
  }
  if (failed !== undefined) throw failed;
  return pages;
}

async function snapshotsOf(server: Source): Promise<Archive['snapshots']> {
  const { ports, endpoint, authorization } = server;
  const result = await ports.ask(endpoint, { path: 'stored_snapshots' }, { login: { header: authorization } });
  const listed = objectsIn<'zxid' | 'time'>((result.answer as { snapshots?: unknown } | null)?.snapshots);
  if (listed.length === 0) throw allFailedError([result]);
  return listed.map(({ zxid: text, time }) => {
    const zxid = typeof text === 'string' ? Number(text) : NaN;
    if (!isSafeZxid(zxid) || !isTime(time)) throw failure(server, 'the list of snapshots is invalid');
    return { zxid, time, read: () => snapshotBytes(server, zxid) };
  });
}

/** A stored snapshot never changes, so a download that breaks off continues by skipping what it has. */
async function* snapshotBytes(server: Source, zxid: number): AsyncGenerator<Uint8Array> {
  for (let [attempt, delivered] = [1, 0]; ; attempt++) {
    try {
      const { body } = await request(server, `stored_snapshots?zxid=${formatZxid(zxid)}`, server.ports.timeout);
      let offset = 0;
      for await (const chunk of body) {
        if (offset + chunk.length > delivered) yield chunk.subarray(delivered - offset);
        offset += chunk.length;
        delivered = Math.max(delivered, offset);
      }
      return;
    } catch (error) {
      if (error instanceof SourceFailed && error.status === 410) throw new ProtocolError(error.message);
      if (!(await mayRetry(server, error, attempt))) throw error;
    }
  }
}
