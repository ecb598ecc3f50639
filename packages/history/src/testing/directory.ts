// Writes a data directory, and remembers the values after each transaction.

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { appendRawRecord, logFileHeader, snapshotOf, writeTxnPayload } from '@corral/core';
import type { Txn } from '@corral/core';
import { JuteWriter, epochOf, openAcl, parentPath, zxidOf } from '@corral/protocol';
import type { Acl, SessionId, Zxid } from '@corral/protocol';
import { onTestFinished } from 'vitest';
import { replayState } from '../archive.ts';
import type { Archive } from '../archive.ts';
import { directoryArchive } from '../directory.ts';
import type { Tree } from '../nodes.ts';

type Values = Record<string, string | undefined>;

export class Directory {
  readonly dir = mkdtempSync(join(tmpdir(), 'corral-history-'));
  readonly states: { zxid: number; time: number; values: Values }[] = [];
  readonly #state = replayState('on');
  readonly #logs = new Map<number, JuteWriter>();
  readonly #values: Values = {};
  #log: JuteWriter | undefined;
  #zxid = 0;
  time = 1000;
  /** The ACL of the nodes that are created next. */
  acl: readonly Acl[] = openAcl;

  constructor() {
    onTestFinished(() => rmSync(this.dir, { recursive: true }));
    this.#state.tree.addSystemNodes();
    this.snapshot(0);
  }

  get tree(): Tree {
    return this.#state.tree;
  }

  /** Creates the node, or else deletes or sets it. Does nothing if its parent is missing. */
  write(path: string, deletes = false, session = 1n): void {
    const { tree } = this.#state;
    const [node, data] = [tree.find(path), Buffer.from(`v${this.states.length}`)];
    if (tree.find(parentPath(path)) < 0) return;
    const isDelete = node >= 0 && deletes && tree.childCount(node) === 0;
    this.#values[path] = isDelete ? undefined : data.toString();
    const fields = { path, data, acl: this.acl, ephemeral: false, parentCversion: -1, ttlMs: 0 };
    if (isDelete) this.#append({ kind: 'delete', code: 2, path }, session);
    else if (node < 0) this.#append({ kind: 'create', code: 1, ...fields }, session);
    else this.#append({ kind: 'setData', code: 5, path, data, version: tree.version(node) + 1 }, session);
  }

  /** Like ZooKeeper 3.5, writes a snapshot that does not tell which later transactions it has. */
  snapshot(lag: number): void {
    const zxid = lag === 0 ? this.#zxid : (this.states.at(-1 - lag)?.zxid ?? this.#zxid);
    const source = snapshotOf(
      this.#state,
      { digestEnabled: lag === 0, serializeLastZxid: lag === 0 },
      'file',
      zxid as Zxid,
    );
    const chunks: Uint8Array[] = [];
    for (let chunk = source.next(); chunk !== null; chunk = source.next()) chunks.push(chunk);
    writeFileSync(join(this.dir, `snapshot.${zxid.toString(16)}`), Buffer.concat(chunks));
    this.#log = undefined;
  }

  elect(takesSnapshot: boolean): void {
    this.#zxid = zxidOf(epochOf(this.#zxid as Zxid) + 1, 0);
    this.#log = undefined;
    if (takesSnapshot) this.snapshot(0);
    this.#append({ kind: 'createSession', timeoutMs: 1 }, BigInt(this.time));
  }

  #append(txn: Txn, session: bigint): void {
    const header = { clientId: session as SessionId, cxid: 0, zxid: ++this.#zxid as Zxid, time: (this.time += 2) };
    this.#state.apply(header, txn);
    if (this.#log === undefined) this.#logs.set(header.zxid, (this.#log = new JuteWriter(256)));
    const payload = new JuteWriter(256);
    writeTxnPayload(payload, header, txn, { version: 2, value: BigInt.asIntN(64, this.#state.tree.digest.value) });
    appendRawRecord(this.#log, payload.view());
    this.states.push({ ...header, values: { ...this.#values } });
  }

  open(harm?: (files: string[]) => void): Promise<Archive> {
    for (const [zxid, log] of this.#logs)
      writeFileSync(join(this.dir, `log.${zxid.toString(16)}`), Buffer.concat([logFileHeader(), log.view()]));
    harm?.(readdirSync(this.dir).map((name) => join(this.dir, name)));
    return directoryArchive({ snapDir: this.dir, logDir: this.dir }, Infinity);
  }
}
