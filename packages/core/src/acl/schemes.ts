// The authentication schemes (ZooKeeper's AuthenticationProviders): each defines its valid ACL ids, how they match
// identities, and how an auth packet is verified.

import { decodeText, encodeText, sameSecret } from '@corral/protocol';
import { base64 } from './base64.ts';
import { IpRanges, inRange, parseRange } from './ip-address.ts';

/** An identity that a client connection has authenticated as: a scheme and an id. */
export interface Identity {
  readonly scheme: string;
  readonly id: string;
}

export interface AuthContext {
  /** IP address of the client. */
  readonly address: string;
  /** Identities that the client has already. */
  readonly identities: readonly Identity[];
}

/** Returns the permission bits that an ACL grants to an identity. */
export type Grants = (identity: string) => number;

export interface Grant {
  readonly id: string;
  readonly perms: number;
}

export interface Scheme {
  /** If set, `auth` entries of an ACL expand to identities of this scheme. */
  readonly authenticated: boolean;
  isValidId(id: string): boolean;
  /** Set if `matches` is plain equality, so that a set lookup can replace it. */
  readonly isByName: boolean;
  matches(identity: string, aclId: string): boolean;
  /** Indexes the entries of a long ACL. The result must agree with `matches`. */
  grants(list: readonly Grant[]): Grants;
  /** The identities that a credential adds; undefined if authentication fails. */
  authenticate(credential: Uint8Array | null, context: AuthContext): readonly Identity[] | undefined;
  /** The id as whoAmI shows it. */
  userName(identity: string): string;
}

export type Digester = (bytes: Uint8Array) => Uint8Array;

export interface SchemeOptions {
  readonly digestEnabled: boolean;
  /** Hash of the digest scheme (SHA-1 unless configured). */
  readonly digest: Digester;
  /** `super:hash` whose owner passes every check; undefined when there is none. */
  readonly superDigest: string | undefined;
  /** Switches the scheme `x509` on. */
  readonly x509?: boolean | undefined;
  /** Switches the scheme `sasl` on. An entry with the id `anyUser` matches every user of it. */
  readonly sasl?: { readonly anyUser: string | undefined } | undefined;
}

/** ACL scheme that marks the znode with the access rules, which protect it themselves. Clients cannot use it. */
export const sealScheme = 'corral-access';

export const superIdentity: Identity = { scheme: 'super', id: '' };

const ipScheme: Scheme = {
  authenticated: false,
  isByName: false,
  isValidId: (id) => parseRange(id) !== undefined,
  matches: (identity, aclId) => inRange(identity, aclId),
  grants: (list) => {
    const ranges = new IpRanges();
    for (const { id, perms } of list) ranges.add(id, perms);
    return (identity) => ranges.permsOf(identity);
  },
  authenticate: () => [],
  userName: (identity) => identity,
};

/** Checks for the form `a:b` as Java's String.split does: empty parts at the end do not count. */
function hasTwoParts(id: string): boolean {
  let end = id.length;
  while (end > 0 && id[end - 1] === ':') end--;
  const first = id.indexOf(':');
  if (first < 0 || first >= end) return false;
  const second = id.indexOf(':', first + 1);
  return second < 0 || second >= end;
}

/** Indexes ACL entries whose ids match by equality. */
function byName(list: readonly Grant[]): Grants {
  const permsById = new Map<string, number>();
  for (const { id, perms } of list) permsById.set(id, (permsById.get(id) ?? 0) | perms);
  return (identity) => permsById.get(identity) ?? 0;
}

function digestScheme(options: SchemeOptions): Scheme {
  return {
    authenticated: true,
    isByName: true,
    isValidId: hasTwoParts,
    matches: (identity, aclId) => identity === aclId,
    grants: byName,
    authenticate(credential) {
      if (credential === null) return undefined;
      const text = decodeText(credential, 0, credential.length);
      const user = text.split(':', 1)[0];
      const id = `${user}:${base64(options.digest(credential))}`;
      const own = { scheme: 'digest', id };
      const { superDigest } = options;
      const isSuper = superDigest !== undefined && sameSecret(encodeText(superDigest), encodeText(id));
      return isSuper ? [superIdentity, own] : [own];
    },
    userName: (identity) => identity.split(':', 1)[0],
  };
}

/** Shared by the schemes that authenticate without an auth packet: x509 and sasl. */
const provenNames = {
  authenticated: true,
  isByName: true,
  matches: (identity: string, aclId: string) => identity === aclId,
  grants: byName,
  userName: (identity: string) => identity,
};

/** A list of `type=value`, in which quotes and backslashes protect separators. */
function isDistinguishedName(id: string): boolean {
  const bare = id.replace(/\\./gs, '_').replace(/"[^"]*"/g, '_');
  return id === '' || bare.split(/[,;+]/).every((part) => /^\s*[A-Za-z\d.]+\s*=[^"\\]*$/.test(part));
}

const x509Scheme: Scheme = {
  ...provenNames,
  isValidId: isDistinguishedName,
  // An x509 auth packet adds no identity. It succeeds if the TLS certificate has already provided one.
  authenticate: (_, { identities }) => (identities.some(({ scheme }) => scheme === 'x509') ? [] : undefined),
};

/** As in ZooKeeper, the user named `super` matches every entry of this scheme. */
function saslScheme(anyUser: string | undefined): Scheme {
  return {
    ...provenNames,
    isByName: false,
    isValidId: (id) => !id.includes('@') || /^[^/@]*(\/[^/@]*)?@[^/@]*$/.test(id),
    matches: (identity, aclId) => identity === aclId || identity === 'super' || aclId === anyUser,
    grants(list) {
      const named = byName(list);
      const all = list.reduce((bits, { perms }) => bits | perms, 0);
      const common = anyUser === undefined ? 0 : named(anyUser);
      return (identity) => (identity === 'super' ? all : named(identity) | common);
    },
    authenticate: () => undefined,
  };
}

export type SchemeTable = ReadonlyMap<string, Scheme>;

export function makeSchemes(options: SchemeOptions): SchemeTable {
  const table = new Map<string, Scheme>([['ip', ipScheme]]);
  if (options.digestEnabled) table.set('digest', digestScheme(options));
  if (options.x509 === true) table.set('x509', x509Scheme);
  if (options.sasl !== undefined) table.set('sasl', saslScheme(options.sasl.anyUser));
  return table;
}
