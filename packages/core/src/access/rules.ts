// Evaluates access rules. Among the rules of a caller's roles, those with the longest path at or above the node apply,
// and their permissions are combined. Without any, access is denied.

import { permOfLetter, perms } from '@corral/protocol';
import { inRange } from '../acl/ip-address.ts';
import type { Identity } from '../acl/schemes.ts';
import { AccessError, isPattern, parseAccess } from './document.ts';
import type { AccessDocument } from './document.ts';

/** The rules that apply to a caller and a node. */
export interface Verdict {
  readonly path: string;
  readonly roles: readonly string[];
  readonly perms: number;
}

/** A tree of path segments, so that a request with a very deep path costs no more than the deepest rule. */
interface Branch {
  path: string;
  readonly permsByRole: Map<string, number>;
  readonly children: Map<string, Branch>;
}

interface Principal {
  readonly isSuper: boolean;
  readonly roles: ReadonlySet<string>;
  readonly verdicts: Map<Branch, Verdict>;
}

const newBranch = (): Branch => ({ path: '', permsByRole: new Map(), children: new Map() });

export class AccessRules {
  readonly document: AccessDocument;
  readonly #root = newBranch();
  readonly #rolesByName = new Map<string, string[]>();
  readonly #patterns: { readonly pattern: string; readonly role: string }[] = [];
  /** Each caller's roles, cached by identity list. That is safe because the lists are immutable. */
  readonly #callers = new WeakMap<readonly Identity[], Principal>();
  /** By the deepest branch that has rules, filled on demand. */
  readonly #audiences = new Map<Branch, string | undefined>();
  /** One list for each member of a role. */
  #members: (readonly Identity[])[] | undefined;

  /** Parses an access rules document; undefined if `data` is not a valid one. */
  static from(data: Uint8Array | null, origin?: 'stored'): AccessRules | undefined {
    try {
      return data === null ? undefined : new AccessRules(parseAccess(data, origin));
    } catch (error) {
      if (!(error instanceof AccessError)) throw error;
      return undefined;
    }
  }

  constructor(document: AccessDocument) {
    this.document = document;
    for (const [role, { members, rules }] of Object.entries(document.roles)) {
      for (const member of new Set(members)) {
        if (isPattern(member)) this.#patterns.push({ pattern: member, role });
        else entryOf(this.#rolesByName, member, () => []).push(role);
      }
      for (const [path, letters] of Object.entries(rules)) {
        const names = path === '/' ? [] : path.slice(1).split('/');
        const branch = names.reduce((above, name) => entryOf(above.children, name, newBranch), this.#root);
        const bits = letters.split('').reduce((sum, letter) => sum | permOfLetter.get(letter)!, 0);
        branch.path = path;
        branch.permsByRole.set(role, bits);
      }
    }
  }

  /** True if the rules give one of the permissions in `mask`, even while they are disabled. */
  grants(identities: readonly Identity[], mask: number, path: string): boolean {
    return this.#callerOf(identities).isSuper || ((this.decide(identities, path)?.perms ?? 0) & mask) !== 0;
  }

  /** Returns undefined when no rule applies. */
  decide(identities: readonly Identity[], path: string): Verdict | undefined {
    const caller = this.#callerOf(identities);
    let verdict: Verdict | undefined;
    let branch: Branch | undefined = this.#root;
    for (let start = 1; branch !== undefined;) {
      verdict = verdictAt(branch, caller) ?? verdict;
      if (start >= path.length) break;
      const slash = path.indexOf('/', start);
      const end = slash < 0 ? path.length : slash;
      branch = branch.children.get(path.slice(start, end));
      start = end + 1;
    }
    return verdict;
  }

  /**
   * A fingerprint of the members that may read a path; undefined if everyone may. Any reader sees it, so it does not
   * depend on password hashes.
   */
  audienceOf(path: string): string | undefined {
    if (!this.document.enabled) return undefined;
    let [deepest, branch]: [Branch, Branch | undefined] = [this.#root, this.#root];
    for (const name of path.slice(1).split('/')) {
      branch = branch.children.get(name);
      if (branch === undefined) break;
      if (branch.permsByRole.size > 0) deepest = branch;
    }
    if (!this.#audiences.has(deepest)) this.#audiences.set(deepest, this.#audienceAt(deepest.path || '/'));
    return this.#audiences.get(deepest);
  }

  #audienceAt(path: string): string | undefined {
    if (this.grants([], perms.read, path)) return undefined;
    this.#members ??= [...new Set(Object.values(this.document.roles).flatMap(({ members }) => members))]
      .filter((member) => member !== 'world')
      .map((member) => [{ scheme: member.split(':', 1)[0], id: member.slice(member.indexOf(':') + 1) }]);
    const readers = this.#members.filter((member) => this.grants(member, perms.read, path));
    const names = readers.map(([{ scheme, id }]) => `${scheme}:${scheme === 'digest' ? id.split(':', 1)[0] : id}`);
    return fingerprintOf(names.sort().join('\0'));
  }

  #callerOf(identities: readonly Identity[]): Principal {
    let caller = this.#callers.get(identities);
    if (caller !== undefined) return caller;
    const roles = new Set(this.#rolesByName.get('world'));
    for (const { scheme, id } of identities) {
      const name = `${scheme}:${id}`;
      for (const role of this.#rolesByName.get(name) ?? []) roles.add(role);
      if (scheme === 'digest') continue; // has no patterns, and a client may add a thousand digest identities
      for (const { pattern, role } of this.#patterns) if (matches(pattern, name)) roles.add(role);
    }
    caller = { roles, isSuper: identities.some(({ scheme }) => scheme === 'super'), verdicts: new Map() };
    this.#callers.set(identities, caller);
    return caller;
  }
}

/** Two 32-bit hashes in the manner of FNV-1a. Only those who manage the rules could make them collide. */
function fingerprintOf(text: string): string {
  const hashBy = (factor: number): string => {
    let hash = 0x811c9dc5;
    for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), factor);
    return (hash >>> 0).toString(16).padStart(8, '0');
  };
  return hashBy(0x01000193) + hashBy(0x5bd1e995);
}

function matches(pattern: string, name: string): boolean {
  if (pattern === name) return true;
  if (!pattern.startsWith('ip:')) return name.startsWith(pattern.slice(0, -1));
  return name.startsWith('ip:') && inRange(name.slice(3), pattern.slice(3));
}

function verdictAt(branch: Branch, caller: Principal): Verdict | undefined {
  const { path, permsByRole } = branch;
  if (permsByRole.size === 0) return undefined;
  const verdict = entryOf(caller.verdicts, branch, () => {
    const roles = [...permsByRole.keys()].filter((role) => caller.roles.has(role));
    return { path, roles, perms: roles.reduce((sum, role) => sum | permsByRole.get(role)!, 0) };
  });
  return verdict.roles.length > 0 ? verdict : undefined;
}

function entryOf<K, V>(map: Map<K, V>, key: K, make: () => NoInfer<V>): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}
