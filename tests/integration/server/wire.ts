// The harness's bare connection, with requests and responses encoded by the operation table.

import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { ConnectionOptions } from 'node:tls';
import { JuteReader, JuteWriter, ops } from '@corral/protocol';
import type { OpName, OpRequest, OpResponse } from '@corral/protocol';
import { Wire, WireError } from '../../harness/wire/wire.ts';
import type { Reply, SessionRef } from '../../harness/wire/wire.ts';

export const openAcl = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];

/** Options of a handshake. */
export interface OpenOptions {
  readonly tls?: ConnectionOptions | undefined;
  /** The default is long, because this client sends no pings. */
  readonly timeoutMs?: number;
  /** The client accepts a read-only server. */
  readonly readOnly?: boolean;
}

export class WireClient {
  readonly wire: Wire;
  readonly socket: Socket;
  readonly sessionId: bigint;
  readonly password: Buffer;

  private constructor(wire: Wire) {
    this.wire = wire;
    this.socket = wire.socket;
    this.sessionId = wire.sessionId;
    this.password = wire.password;
  }

  /** Creates or resumes a session. */
  static async open(
    port: number,
    { sessionId, password }: SessionRef = {},
    { timeoutMs = 300_000, readOnly, tls }: OpenOptions = {},
  ): Promise<WireClient> {
    const socket = tls && connectTls(port, '127.0.0.1', tls);
    if (socket) await once(socket, 'secureConnect');
    return new WireClient(await Wire.open(port, { sessionId, password, timeout: timeoutMs, readOnly, socket }));
  }

  /** False if the server responds that the session has expired. */
  static async resumes(port: number, session: SessionRef): Promise<boolean> {
    try {
      const { socket, sessionId } = await WireClient.open(port, session);
      socket.destroy();
      return sessionId === session.sessionId;
    } catch (error) {
      if (error instanceof WireError) return false;
      throw error;
    }
  }

  /** Sends a request, of which `write` also writes xid and opcode. */
  exchange(write: (to: JuteWriter) => void): Promise<Reply> {
    const writer = new JuteWriter();
    write(writer);
    const bytes = Buffer.from(writer.toBytes());
    return this.wire.request(bytes.readInt32BE(4), bytes.subarray(8), bytes.readInt32BE(0));
  }

  /** One request; resolves to its error code and, without error, its response. */
  async call<N extends OpName>(
    name: N,
    request: OpRequest<N>,
  ): Promise<{ err: number; response: OpResponse<N> | undefined }> {
    const row = ops[name];
    const { err, body } = await this.exchange((w) => {
      w.int(++this.wire.xid);
      w.int(row.code);
      row.request.write(w, request as never);
    });
    const reader = new JuteReader(new Uint8Array(body));
    return { err, response: err === 0 ? (row.response.read(reader) as OpResponse<N>) : undefined };
  }

  create(path: string, data: string, flags = 0): Promise<{ err: number }> {
    return this.call('create', { path, data: Buffer.from(data), acl: openAcl, flags });
  }

  set(path: string, data: string): Promise<{ err: number }> {
    return this.call('setData', { path, data: Buffer.from(data), version: -1 });
  }

  /** Resolves once the server has applied all earlier commits. */
  sync(): Promise<{ err: number }> {
    return this.call('sync', { path: '/' });
  }

  async text(path: string): Promise<string | undefined> {
    const { response } = await this.call('getData', { path, watch: false });
    return response === undefined ? undefined : Buffer.from(response.data ?? []).toString();
  }
}
