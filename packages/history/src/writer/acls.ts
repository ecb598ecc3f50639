// Compares ACLs, and builds the temporary ones that a node has while it is written.
//
// A held ACL is the node's own entries, a marker, and the writer's entries. The marker records what is unfinished, so a
// later run can complete the node without any other state.

import { hasMaskedHash, perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';

type Id = Acl['id'];

export interface Hold {
  /** The ACL to return to. */
  readonly acl: readonly Acl[];
  /** Only the writer may create children, until the sequence counter has this value. */
  readonly closedUntil: number | undefined;
  /** The node was created without its data, which did not fit into that request. */
  readonly isUnfilled: boolean;
}

/** The digest user of the writer, and the prefix of the marker's user. Servers mask hashes, but not user names. */
export const writerUser = 'corral-writer';
const markerPattern = new RegExp(`^${writerUser}-held(?:-closed([01]*)-until(\\d{1,10}))?(-unfilled)?:`);

export const readingPerms: number = perms.read | perms.admin;

const idText = ({ scheme, id }: Id): string => `${scheme}:${id}`;

/** A client without the admin permission sees a digest id as `user:x`. */
export const maskedId = (id: Id): Id => (id.scheme === 'digest' ? { ...id, id: `${id.id?.split(':')[0]}:x` } : id);
export const isMasked = (acl: readonly Acl[]): boolean => acl.some(({ id }) => hasMaskedHash(id));

/** The server replaces an `auth` entry with the identities of the session that writes it. */
export const hasAuthEntry = (acl: readonly Acl[]): boolean => acl.some(({ id }) => id.scheme === 'auth');

/** Ignores order, duplicates, and hashes that the server has masked. */
export function isSameAcl(wanted: readonly Acl[], live: readonly Acl[]): boolean {
  const masks = isMasked(live);
  const keyOf = (acl: readonly Acl[]): string =>
    [...new Set(acl.map((one) => `${one.perms} ${idText(masks ? maskedId(one.id) : one.id)}`))].sort().join('\0');
  return wanted === live || keyOf(wanted) === keyOf(live);
}

/** The permissions that an ACL gives to everyone, or to one of these ids by name. */
export function grantedTo(acl: readonly Acl[], ids: readonly Id[]): number {
  const matches = ({ scheme, id }: Id): boolean =>
    scheme === 'world' || ids.some((one) => one.scheme === scheme && one.id === id);
  return acl.reduce((bits, entry) => (matches(entry.id) ? bits | entry.perms : bits), 0);
}

/** True if someone who can read under `before`, or give themselves that permission, may lose it under `after`. */
export const losesReaders = (before: readonly Acl[], after: readonly Acl[]): boolean =>
  before.some((entry) => (entry.perms & readingPerms & ~grantedTo(after, [entry.id])) !== 0);

const idsOf = (acl: readonly Acl[]): Id[] => [...new Map(acl.map(({ id }) => [idText(id), id])).values()];

/** Grants only what both ACLs grant. It may be empty. */
export const commonAcl = (a: readonly Acl[], b: readonly Acl[]): Acl[] =>
  idsOf([...a, ...b])
    .map((id) => ({ id, perms: grantedTo(a, [id]) & grantedTo(b, [id]) }))
    .filter((entry) => entry.perms !== 0);

export function heldAcl({ acl, closedUntil, isUnfilled }: Hold, writer: readonly Acl[]): Acl[] {
  const isClosed = closedUntil !== undefined;
  // One entry for each id: the server drops duplicates, which would shift the marker's digits.
  const own = idsOf(acl).map((id) => ({
    id,
    perms: acl.reduce((bits, entry) => (idText(entry.id) === idText(id) ? bits | entry.perms : bits), 0),
  }));
  const creators = own.map((entry) => ((entry.perms & perms.create) === 0 ? 0 : 1)).join('');
  const user = `${writerUser}-held${isClosed ? `-closed${creators}-until${closedUntil}` : ''}${isUnfilled ? '-unfilled' : ''}`;
  const kept = isClosed ? own.map((entry) => ({ ...entry, perms: entry.perms & ~perms.create })) : acl;
  return [...kept, { perms: 0, id: { scheme: 'digest', id: `${user}:-` } }, ...writer];
}

/** The inverse of `heldAcl`; undefined for any other ACL. */
export function holdOf(acl: readonly Acl[]): Hold | undefined {
  const at = acl.findIndex(({ id }) => id.scheme === 'digest' && markerPattern.test(id.id ?? ''));
  if (at < 1) return undefined;
  const [, creators, until, unfilled]: (string | undefined)[] = markerPattern.exec(acl[at].id.id!)!;
  const reopened = (entry: Acl, index: number): Acl =>
    creators?.[index] === '1' ? { ...entry, perms: entry.perms | perms.create } : entry;
  return {
    acl: acl.slice(0, at).map(reopened),
    closedUntil: until === undefined ? undefined : Number(until),
    isUnfilled: unfilled !== undefined,
  };
}
