// Both sides of SASL DIGEST-MD5 (RFC 2831) as ZooKeeper uses it, with qop `auth`. Each side proves that it knows the
// password without sending it. The caller supplies the nonces.

import { decodeText, encodeText } from '../jute/text.ts';
import { sameSecret } from '../base/same-secret.ts';
import type { SaslAcceptor, SaslStep } from './acceptor.ts';
import { md5 } from './md5.ts';

export interface SaslService {
  readonly realm: string;
  readonly uri: string;
}

export const saslServices = {
  clients: { realm: 'zk-sasl-md5', uri: 'zookeeper/zk-sasl-md5' },
  quorum: { realm: 'zk-quorum-sasl-md5', uri: 'zookeeper-quorum/zk-quorum-sasl-md5' },
} as const satisfies Record<string, SaslService>;

/** The maximum token size that RFC 2831 allows. */
export const saslTokenBytesMax = 4096;

export interface DigestLogin {
  readonly username: string;
  readonly password: string;
}

const nonceCount = '00000001';
const failed: SaslStep = { kind: 'failed' };

/** The 16 bytes that a server keeps instead of a password. They are enough to log in to this realm, so keep them secret. */
export const digestSecret = ({ username, password }: DigestLogin, realm: string): Uint8Array =>
  md5(join(latin1OrUtf8(username), ':', latin1OrUtf8(realm), ':', latin1OrUtf8(password)));

/**
 * The client's side of DIGEST-MD5: answers each challenge, starting with an empty one, and returns null once the server
 * has proven itself. Throws when the server fails to.
 */
export function digestInitiator(
  login: DigestLogin,
  uri: string,
  cnonce: string,
): (challenge: Uint8Array) => Uint8Array | null {
  let expected: string | undefined;
  return (challenge) => {
    if (challenge.length === 0) return new Uint8Array(0);
    const directives = parse(challenge);
    if (expected !== undefined) {
      if (directives.get('rspauth') !== expected)
        throw new Error('wrong DIGEST-MD5 rspauth: the server does not know the password');
      return null;
    }
    const nonce = directives.get('nonce');
    if (nonce === undefined || (directives.get('algorithm') ?? 'md5-sess') !== 'md5-sess')
      throw new Error('the server asks for another mechanism than DIGEST-MD5');
    const realm = directives.get('realm') ?? '';
    const proofs = proofsOf(digestSecret(login, realm), uri, nonce, cnonce, undefined);
    expected = proofs.server;
    return encodeText(
      `charset=utf-8,username=${quoted(login.username)},realm=${quoted(realm)},nonce=${quoted(nonce)},nc=${nonceCount},` +
        `cnonce=${quoted(cnonce)},digest-uri=${quoted(uri)},qop=auth,response=${proofs.client}`,
    );
  };
}

/** The server's side of DIGEST-MD5, for one attempt: `nonce` must be unguessable and new for every exchange. */
export function digestAcceptor(
  { realm, uri }: SaslService,
  secretOf: (user: string) => Uint8Array | undefined,
  nonce: string,
): SaslAcceptor {
  let tokens = 0;
  return (token) => {
    if (++tokens === 1) {
      const challenge = `realm="${realm}",nonce="${nonce}",charset=utf-8,algorithm=md5-sess`;
      return { kind: 'challenge', token: encodeText(challenge) };
    }
    if (tokens > 2 || token.length > saslTokenBytesMax) return failed;
    const answer = parse(token);
    const [user, cnonce, authzid] = ['username', 'cnonce', 'authzid'].map((name) => answer.get(name));
    // An authzid other than the user would be impersonation.
    if (user === undefined || cnonce === undefined || (authzid ?? user) !== user) return failed;
    const secret = secretOf(user);
    // Verify with the server's realm, URI and nonce, not the client's. A dummy secret keeps timing equal for unknown
    // users.
    const proofs = proofsOf(secret ?? new Uint8Array(16), uri, nonce, cnonce, authzid);
    if (!sameSecret(encodeText(proofs.client), encodeText(answer.get('response') ?? '')) || secret === undefined)
      return failed;
    return { kind: 'proven', token: encodeText(`rspauth=${proofs.server}`), user };
  };
}

function proofsOf(
  secret: Uint8Array,
  uri: string,
  nonce: string,
  cnonce: string,
  authzid: string | undefined,
): { readonly client: string; readonly server: string } {
  const key = hash(join(secret, `:${nonce}:${cnonce}`, authzid === undefined ? '' : `:${authzid}`));
  const proof = (method: string): string =>
    hash(`${key}:${nonce}:${nonceCount}:${cnonce}:auth:${hash(`${method}:${uri}`)}`);
  return { client: proof('AUTHENTICATE'), server: proof('') };
}

/** Parses a token's comma-separated directives: `name=value` or `name="quoted \" value"`. */
function parse(token: Uint8Array): Map<string, string> {
  const directive = /\s*([a-z-]+)\s*=(?:\s*"((?:[^"\\]|\\.)*)"\s*|([^",]*))(?:,|$)/giy;
  const found = new Map<string, string>();
  for (const [, name, quote, plain] of decodeText(token, 0, token.length).matchAll(directive)) {
    // If a directive such as `realm` is repeated, the first value wins.
    if (!found.has(name)) found.set(name, quote === undefined ? plain.trim() : quote.replace(/\\(.)/g, '$1'));
  }
  return found;
}

const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;

const hash = (data: string | Uint8Array): string =>
  Array.from(md5(typeof data === 'string' ? encodeText(data) : data), (byte) =>
    byte.toString(16).padStart(2, '0'),
  ).join('');

/** RFC 2831 hashes text as ISO 8859-1 if it can be encoded so. */
function latin1OrUtf8(text: string): Uint8Array {
  const codes = Array.from(text, (character) => character.codePointAt(0)!);
  return codes.every((code) => code < 0x100) ? Uint8Array.from(codes) : encodeText(text);
}

function join(...parts: readonly (Uint8Array | string)[]): Uint8Array {
  return Uint8Array.from(parts.flatMap((part) => [...(typeof part === 'string' ? encodeText(part) : part)]));
}
