// SASL between members. The caller is the client. The exchange comes first on the quorum port, and follows the caller's
// greeting on the election port. The core hears nothing of a peer before it has ended.

import type { Socket } from 'node:net';
import type { PeerPort } from '@corral/core';
import {
  authPacket,
  authStatus,
  digestInitiator,
  isAuthPacket,
  parseAuthPacket,
  parseInitialMessage,
  saslServices,
} from '@corral/protocol';
import type { DigestLogin } from '@corral/protocol';
import { acceptorFor, newNonce } from '../security/users.ts';
import type { MemberLogins } from '../security/users.ts';
import { NothingSent } from './tls.ts';

/** A caller without SASL may send nothing after its greeting. Where that is allowed, it is let in after this time. */
const peekMs = 2000;
const noBytes = new Uint8Array(0);

/** The first bytes of a connection. Every parser that reads them bounds the length that it waits for. */
class Opening {
  readonly #socket: Socket;
  #bytes: Uint8Array = noBytes;
  #isSilent: boolean;
  #wake = (): void => undefined;

  constructor(socket: Socket, side: 'caller' | 'listener') {
    this.#socket = socket;
    this.#isSilent = side === 'listener'; // a caller reports every failure
    socket
      .on('data', this.#received)
      .on('close', () => this.#wake())
      .resume();
  }

  readonly #received = (bytes: Buffer): void => {
    this.#bytes = Buffer.concat([this.#bytes, bytes]);
    this.#isSilent = false;
    this.#wake();
  };

  /** Waits until `parse` has an answer. Undefined when the connection or the time ends first. */
  async peek<T>(parse: (bytes: Uint8Array) => T | undefined, timeout?: AbortSignal): Promise<T | undefined> {
    timeout?.addEventListener('abort', () => this.#wake());
    for (;;) {
      const parsed = parse(this.#bytes);
      if (parsed !== undefined || this.#socket.destroyed || timeout?.aborted === true) return parsed;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  async take<T extends { consumed: number }>(
    parse: (bytes: Uint8Array) => T | undefined,
  ): Promise<T & { bytes: Uint8Array }> {
    const parsed = await this.peek(parse);
    if (parsed === undefined) throw new (this.#isSilent ? NothingSent : Error)('it left before SASL was complete');
    const bytes = this.#bytes.subarray(0, parsed.consumed);
    this.#bytes = this.#bytes.subarray(parsed.consumed);
    return { ...parsed, bytes };
  }

  /** Pauses the socket, and returns the bytes that were not taken. */
  finish(): Uint8Array {
    this.#socket.pause().off('data', this.#received);
    return this.#bytes;
  }
}

/** Resolves to the bytes that were read and are meant for the core; rejects with the reason. */
export async function acceptSasl(socket: Socket, port: PeerPort, logins: MemberLogins): Promise<Uint8Array> {
  const opening = new Opening(socket, 'listener');
  const greeting =
    port === 'election' ? await opening.take((bytes) => parseInitialMessage(bytes, 0, bytes.length)) : undefined;
  if (logins.isRequired || (await opening.peek(isAuthPacket, greeting && AbortSignal.timeout(peekMs))) === true) {
    const answer = acceptorFor(saslServices.quorum, () => logins.users);
    for (let isProven = false; !isProven;) {
      const step = answer((await opening.take(parseAuthPacket)).token);
      if (step.kind === 'failed') {
        socket.write(authPacket(authStatus.error, noBytes));
        throw new Error('its SASL user or password is wrong');
      }
      isProven = step.kind === 'proven';
      socket.write(authPacket(isProven ? authStatus.success : authStatus.inProgress, step.token));
    }
  }
  return Buffer.concat([greeting?.bytes ?? noBytes, opening.finish()]);
}

/** The same for the caller. A claim of success counts only with the proof that the peer knows the password. */
export async function dialSasl(socket: Socket, login: DigestLogin): Promise<Uint8Array> {
  const opening = new Opening(socket, 'caller');
  const answer = digestInitiator(login, saslServices.quorum.uri, newNonce());
  for (let token = answer(noBytes); token !== null;) {
    socket.write(authPacket(authStatus.inProgress, token));
    const packet = await opening.take(parseAuthPacket);
    if (packet.status === authStatus.error || packet.token.length === 0)
      throw new Error('it refuses the SASL user or password of this server');
    token = answer(packet.token);
  }
  return opening.finish();
}
