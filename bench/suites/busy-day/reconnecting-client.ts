// A client that keeps its session and watches across connections, with the timeouts of ZooKeeper's Java client.

import { JuteReader, records, xids } from '@corral/protocol';
import { Link } from '../../generator/link.ts';
import { connectFrame, reconnectFrame, replyBytes, sessionTimeoutMs } from '../../generator/requests.ts';
import { pause } from '../../generator/run.ts';
import { BadReply, checkReply } from '../../generator/scanner.ts';
import type { LinkOptions } from '../../generator/wire.ts';

/** Both the connect timeout with three servers, and the interval of pings. */
const thirdMs = sessionTimeoutMs / 3;
const backoffMsMax = 1000;

interface Attempt extends LinkOptions {
  readonly watches: Buffer;
  readonly restored: () => void;
}

class RestoringLink extends Link {
  /** The handshake that resumes this session. */
  greeting: Buffer;
  readonly #attempt: Attempt;
  #timer: NodeJS.Timeout;
  #response: Buffer | undefined = Buffer.alloc(0);

  constructor(attempt: Attempt, greeting: Buffer) {
    super(attempt, greeting);
    this.greeting = greeting;
    this.#attempt = attempt;
    this.#timer = setTimeout(() => attempt.fail(new Error(`no session within ${thirdMs} ms`)), thirdMs);
  }

  protected override scan(bytes: Buffer, end: number): void {
    this.#response &&= Buffer.concat([this.#response, bytes.subarray(0, end)]);
    super.scan(bytes, end);
  }

  protected override opened(): void {
    const { sessionId, passwd } = records.connectResponse.read(new JuteReader(this.#response, 4));
    this.greeting = reconnectFrame(sessionId, passwd!);
    this.#response = undefined;
    this.append(this.#attempt.watches);
    clearTimeout(this.#timer);
    this.#timer = setInterval(() => this.ping(), thirdMs);
  }

  protected override received(): void {
    if (this.frame.xid !== xids.setWatches) return;
    checkReply(this.frame, xids.setWatches, replyBytes.header);
    this.#attempt.restored();
  }

  override destroy(): void {
    clearTimeout(this.#timer);
    super.destroy();
  }
}

export class ReconnectingClient {
  readonly #watches: Buffer;
  #server: number;
  #link: RestoringLink | undefined;
  /** True if the session was refused, not restored within its timeout, or dropped afterward. */
  isLost = false;

  constructor(index: number, watches: Buffer) {
    this.#server = index;
    this.#watches = watches;
  }

  /** Drops the connection, and resolves when the next server has the session and its watches, or the session is lost. */
  async connect(ports: readonly number[]): Promise<void> {
    const deadline = performance.now() + sessionTimeoutMs;
    while (performance.now() < deadline) {
      const error = await this.#attempt(ports[this.#server++ % ports.length]);
      this.isLost = error !== undefined;
      if (error === undefined || error instanceof BadReply) return;
      this.#link!.destroy();
      await pause(Math.random() * backoffMsMax);
    }
  }

  #attempt(port: number): Promise<Error | undefined> {
    this.#link?.destroy();
    return new Promise((resolve) => {
      const fail = (error: Error): void => {
        this.isLost = true;
        resolve(error);
      };
      const attempt = { port, fail, watches: this.#watches, restored: () => resolve(undefined) };
      this.#link = new RestoringLink(attempt, this.#link?.greeting ?? connectFrame);
    });
  }

  async close(): Promise<void> {
    await this.#link?.close();
  }
}
