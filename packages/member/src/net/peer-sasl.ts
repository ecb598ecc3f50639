// Quorum SASL authentication; the connecting member is the SASL client. The exchange comes first on the quorum port,
// and after the initial message on the election port. The core receives nothing until it completes.

import type { Socket } from 'node:net';
import type { PeerPort } from '@corral/core';
import type { Initiator } from '@corral/kerberos';
import {
  authPacket,
  authStatus,
  digestInitiator,
  gssapiTokenBytesMax,
  isAuthPacket,
  parseAuthPacket,
  parseInitialMessage,
  saslServices,
} from '@corral/protocol';
import type { DigestLogin } from '@corral/protocol';
import { acceptorFor, newNonce, startsKerberos } from '@corral/security';
import type { MemberLogins } from '@corral/security';
import { NothingSent } from './tls.ts';

/** A peer without SASL may send nothing after its initial message. If SASL is optional, it is admitted after this time. */
const peekMs = 2000;
const noBytes = new Uint8Array(0);
const noKerberos = { reason: 'the peer uses Kerberos, but this server expects DIGEST-MD5 from members' };

/** Buffers the first bytes of a connection. Each parser limits the length that it waits for. */
class HandshakeReader {
  readonly #socket: Socket;
  #bytes: Uint8Array = noBytes;
  #isSilent: boolean;
  #wake = (): void => undefined;

  constructor(socket: Socket, side: 'caller' | 'listener') {
    this.#socket = socket;
    this.#isSilent = side === 'listener'; // the connecting side reports every failure
    socket
      .on('data', this.#received)
      .on('close', () => this.#wake())
      .resume();
  }

  readonly #received = (bytes: Buffer): void => {
    this.#bytes = Buffer.concat([this.#bytes, bytes]);
    this.#isSilent = false;
    // No parser runs while Kerberos verifies a token, so the buffer needs its own limit.
    if (this.#bytes.length > 2 * gssapiTokenBytesMax) this.#socket.pause();
    this.#wake();
  };

  /** Waits until `parse` returns a value. Undefined on disconnect or timeout. */
  async peek<T>(parse: (bytes: Uint8Array) => T | undefined, timeout?: AbortSignal): Promise<T | undefined> {
    timeout?.addEventListener('abort', () => this.#wake());
    for (;;) {
      const parsed = parse(this.#bytes);
      if (parsed !== undefined || this.#socket.destroyed || timeout?.aborted === true) return parsed;
      this.#socket.resume();
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  async take<T extends { consumed: number }>(
    parse: (bytes: Uint8Array) => T | undefined,
  ): Promise<T & { bytes: Uint8Array }> {
    const parsed = await this.peek(parse);
    if (parsed === undefined)
      throw new (this.#isSilent ? NothingSent : Error)('the peer disconnected before SASL was complete');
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

/**
 * Authenticates a connecting member. Resolves to the protocol bytes read along with SASL, and to the user if the member
 * has logged in with a password. Rejects on failure.
 */
export async function acceptSasl(
  socket: Socket,
  port: PeerPort,
  logins: MemberLogins,
  hosts: Iterable<string>,
): Promise<{ readonly rest: Uint8Array; readonly user: string | undefined }> {
  const reader = new HandshakeReader(socket, 'listener');
  let user: string | undefined;
  const initialMessage =
    port === 'election' ? await reader.take((bytes) => parseInitialMessage(bytes, 0, bytes.length)) : undefined;
  if (logins.isRequired || (await reader.peek(isAuthPacket, initialMessage && AbortSignal.timeout(peekMs))) === true) {
    const answer =
      logins.key !== undefined
        ? logins.kerberos.memberAcceptor(logins.key, hosts)
        : acceptorFor(saslServices.quorum, () => logins.users);
    for (let isAuthenticated = false; !isAuthenticated;) {
      const { token } = await reader.take(parseAuthPacket);
      const step = logins.key === undefined && startsKerberos(token) ? noKerberos : await answer(token);
      if (!('token' in step)) {
        socket.write(authPacket(authStatus.error, noBytes));
        throw new Error('reason' in step ? step.reason : "the peer's SASL user or password is wrong");
      }
      isAuthenticated = step.kind === 'proven';
      if (step.kind === 'proven' && logins.key === undefined) user = step.user;
      socket.write(authPacket(isAuthenticated ? authStatus.success : authStatus.inProgress, step.token ?? noBytes));
    }
  }
  return { rest: Buffer.concat([initialMessage?.bytes ?? noBytes, reader.finish()]), user };
}

/** The client side of `acceptSasl`. A success status counts only after the peer has authenticated itself. */
export async function dialSasl(socket: Socket, { own, kerberos }: MemberLogins, host: string): Promise<Uint8Array> {
  if (own === undefined) return noBytes;
  const reader = new HandshakeReader(socket, 'caller');
  if ('password' in own) await dialDigest(socket, reader, own);
  else await dialKerberos(socket, reader, kerberos.initiator(own, await kerberos.memberPrincipal(host)));
  return reader.finish();
}

async function dialKerberos(socket: Socket, reader: HandshakeReader, initiator: Initiator): Promise<void> {
  for (let token = await initiator.step(noBytes); token !== null;) {
    socket.write(authPacket(authStatus.inProgress, token));
    const packet = await reader.take(parseAuthPacket);
    if (packet.status !== (initiator.isComplete ? authStatus.success : authStatus.inProgress))
      throw new Error(initiator.refused().message);
    token = await initiator.step(packet.token);
  }
}

async function dialDigest(socket: Socket, reader: HandshakeReader, login: DigestLogin): Promise<void> {
  const answer = digestInitiator(login, saslServices.quorum.uri, newNonce());
  for (let token = answer(noBytes); token !== null;) {
    socket.write(authPacket(authStatus.inProgress, token));
    const packet = await reader.take(parseAuthPacket);
    if (packet.status === authStatus.error || packet.token.length === 0)
      throw new Error('the peer rejected the SASL user or password of this server');
    token = answer(packet.token);
  }
}
