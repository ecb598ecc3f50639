// One change stream. It reads the next page of the log only when its reader has taken the last one.

import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { ProblemError } from '@corral/api';
import type { Pace, Steps } from '@corral/member';
import type { Call } from '../context/call.ts';
import { isWithin } from '../operations/shown-paths.ts';
import type { PastAccess } from '../operations/past-access.ts';
import { changeText, endingText, progressText, resetText, txnText } from './events.ts';
import type { Format } from './events.ts';
import type { Page, Pages } from './pages.ts';
import type { Position } from './position.ts';
import { endingAt } from './start.ts';

/** Intervals between progress events: while the stream advances through the log, and while it is idle. */
const progressMs = { moving: 1000, idle: 5000 };
/** A client that reads nothing for this long is disconnected, to free one of the limited streams. It can resume. */
const stalledMsMax = 60_000;
const renderingsCached = 4;
/** Text is encoded in pieces of this length, because long-lived strings slow the garbage collector. */
const pieceLength = 32_768;

export interface StreamParts {
  readonly call: Call;
  readonly pages: Pages;
  /** The data tree whose transaction log `pages` reads. */
  readonly tree: { readonly lastZxid: number };
  readonly access: PastAccess;
  readonly path: string;
  readonly format: Format;
  readonly follow: boolean;
}

export class ChangeStream {
  readonly output = new PassThrough();
  readonly #parts: StreamParts;
  /** The last committed zxid when the stream was opened. */
  readonly #goal: number;
  #position: Position;
  #reported = { zxid: -1, at: -Infinity };

  constructor(parts: StreamParts, start: Position) {
    this.#parts = parts;
    this.#position = start;
    this.#goal = parts.tree.lastZxid;
  }

  /** Resolves when the stream is over. If it ends early, the reader learns the reason when it reconnects. */
  async run(): Promise<void> {
    const { signal, reply, onError } = this.#parts.call;
    try {
      while (await this.#step());
      this.output.end();
    } catch (error) {
      if (!signal.aborted && !(error instanceof ProblemError)) onError(error);
      reply.raw.destroy();
    }
  }

  async #step(): Promise<boolean> {
    const { call, pages, tree, format, follow } = this.#parts;
    const { zxid } = this.#position;
    await this.#reportProgress();
    if (!follow && zxid >= this.#goal) return false;
    const page = zxid < tree.lastZxid ? await pages.after(zxid, call) : 'retry';
    if (call.signal.aborted || !call.host.engine.isServing || call.host.engine.inspect().tree !== tree) return false;
    if (page === 'foreign' || (page !== 'retry' && 'reason' in page)) {
      await this.#write(endingText(format, await endingAt(zxid, page, call)));
      return false;
    }
    if (page !== 'retry') {
      await this.#write(await this.#textOf(page));
      this.#position = page.end;
    }
    if (page === 'retry' || (page.isLast && follow)) await pages.tick();
    return true;
  }

  async #reportProgress(): Promise<void> {
    const { zxid } = this.#position;
    const hasJustCaughtUp = zxid >= this.#goal && this.#reported.zxid < this.#goal;
    const intervalMs = zxid === this.#reported.zxid ? progressMs.idle : progressMs.moving;
    if (!hasJustCaughtUp && performance.now() - this.#reported.at < intervalMs) return;
    this.#checkAccess();
    this.#reported = { zxid, at: performance.now() };
    await this.#write(progressText(this.#parts.format, this.#position, zxid >= this.#goal));
  }

  #checkAccess(): void {
    if (!this.#parts.access.refresh()) throw new ProblemError('NoAuth');
  }

  #textOf(page: Page): Promise<Buffer> {
    const { call, access, format, path } = this.#parts;
    const { zxid } = this.#position;
    this.#checkAccess();
    const entries = page.byPath.get(path) ?? page.entries;
    if (entries.length === 0) return Promise.resolve(Buffer.alloc(0));
    const render = (limits?: PastAccess): Promise<Buffer> =>
      call.scans.run((pace) => this.#render(entries, limits, pace));
    if (!access.seesAllFrom(zxid + 1))
      return access.judging({ after: zxid, upTo: page.end.zxid }, () => render(access));
    const key = `${format} ${zxid} ${path}`;
    const text = page.rendered.get(key) ?? render();
    if (page.rendered.size < renderingsCached) page.rendered.set(key, text);
    return text.catch((error: unknown) => {
      page.rendered.delete(key);
      throw error;
    });
  }

  /** Formats a page of the log as stream events. Consecutive `reset` events are merged into one. */
  *#render(entries: Page['entries'], access: PastAccess | undefined, pace: Pace): Steps<Buffer> {
    const { call, format } = this.#parts;
    const pieces: Buffer[] = [];
    let [text, lastReset] = ['', ''];
    for (const entry of entries) {
      if (entry.zxid <= this.#position.zxid) continue;
      let changes: string[] | undefined;
      let { reset } = entry;
      for (const [part, change] of entry.changes.entries()) {
        if (!isWithin(change.path, this.#parts)) continue;
        const seen = access?.judge(change, { zxid: entry.zxid, part }) ?? 'all';
        if (seen === 'unknown') reset ??= 'access';
        else if (seen !== 'denied')
          (changes ??= []).push(changeText(change, seen === 'all' && !call.isMasked(change.path)));
        if (pace.isDue(100 + change.path.length)) yield;
      }
      if (reset !== undefined) lastReset = resetText(format, entry, reset);
      else if (changes !== undefined) {
        text += lastReset + txnText(format, entry, changes);
        lastReset = '';
      }
      if (text.length < pieceLength) continue;
      pieces.push(Buffer.from(text));
      text = '';
      if (pace.isDue(pieceLength)) yield;
    }
    return Buffer.concat([...pieces, Buffer.from(text + lastReset)]);
  }

  async #write(text: Buffer | string): Promise<void> {
    if (text.length === 0 || this.output.write(text)) return;
    const { reply, signal } = this.#parts.call;
    const timer = setTimeout(() => reply.raw.destroy(), stalledMsMax).unref();
    await once(this.output, 'drain', { signal }).finally(() => clearTimeout(timer));
  }
}
