// A restore replays the same snapshot several times, and a replay continues in the piece of the log where the one before
// has stopped. So the last of each stays in memory.

import type { Archive } from '@corral/history';
import { selectionText } from '@corral/storage';
import type { LogPiece, Run, Selection } from '@corral/storage';

const snapshotBytesMax = 32 << 20;

export function withLastDownloads(archive: Archive): Archive {
  let lastSnapshot: { readonly zxid: number; readonly chunks: readonly Uint8Array[] } | undefined;
  let lastRun: { readonly selected: string | undefined; readonly run: Run } | undefined;

  async function* read(snapshot: Archive['snapshots'][number]): AsyncGenerator<Uint8Array> {
    if (lastSnapshot?.zxid === snapshot.zxid) return yield* lastSnapshot.chunks;
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of snapshot.read()) {
      bytes += chunk.length;
      if (bytes <= snapshotBytesMax) chunks.push(chunk);
      else chunks.length = 0;
      yield chunk;
    }
    if (bytes <= snapshotBytesMax) lastSnapshot = { zxid: snapshot.zxid, chunks };
  }

  async function* log(after: number, selection?: Selection): AsyncGenerator<LogPiece> {
    const selected = selection && selectionText(selection);
    const known = lastRun?.selected === selected ? lastRun?.run : undefined;
    const isKnown = known !== undefined && known.first <= after + 1 && after < known.last;
    if (isKnown) yield known;
    for await (const piece of archive.log(isKnown ? known.last : after, selection)) {
      if ('bytes' in piece) lastRun = { selected, run: piece };
      yield piece;
    }
  }

  const snapshots = archive.snapshots.map((snapshot) => ({ ...snapshot, read: () => read(snapshot) }));
  return { ...archive, snapshots, log };
}
