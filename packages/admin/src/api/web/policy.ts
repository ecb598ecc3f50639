// Computes a caller's capabilities, which determine the routes it may call. Znode ACLs also apply.

import type { FileAccess } from '@corral/admin-client';
import type { Capability } from '@corral/api';
import { adminAcceptsClients, consoleLevels, parseConsoleUsers } from '@corral/config';
import type { Config, ConsoleLevel } from '@corral/config';
import type { EngineView, Identity } from '@corral/core';
import { isAdmitted, isSuperuser, managesTree } from '@corral/member';
import { perms } from '@corral/protocol';
import { isLink, tokenScheme } from './credentials.ts';

export type Capabilities = Readonly<Record<Capability, boolean>>;

export const noCapabilities: Capabilities = { read: false, write: false, inspect: false, administer: false };

export interface Applicant {
  readonly identities: readonly Identity[];
  readonly isLocal: boolean;
  readonly files: FileAccess | undefined;
  /** True if the request has an Authorization header, as scripts send, instead of only a login cookie. */
  readonly isScript: boolean;
}

export const nameOf = ({ scheme, id }: Identity): string => `${scheme}:${id}`;

/** The holder of the link counts as local, but only after any login that the server requires of its clients. */
const countsAsLocal = (view: EngineView, { identities, isLocal }: Applicant): boolean =>
  isLocal || (identities.some(isLink) && isAdmitted(view, identities));

export class Policy {
  readonly #mode: ConsoleLevel;
  readonly #users: ReadonlyMap<string, ConsoleLevel>;
  /** False if only the settings name users, because applications have certificates too and can write the tree. */
  readonly #trustsTree: boolean;

  constructor(config: Config) {
    const { consoleMode, consoleUsers } = config;
    this.#trustsTree = !adminAcceptsClients(config);
    this.#mode = consoleMode === 'off' ? 'none' : consoleMode;
    this.#users = parseConsoleUsers(consoleUsers?.reveal() ?? '')!;
  }

  /**
   * True if the identity counts as a login. Any digest password is accepted, so a digest user counts only if
   * `console.users`, the ACL of the root or the access rules name it.
   */
  knows({ permissions, tree, state }: EngineView, identity: Identity): boolean {
    if (identity.scheme !== 'digest') return identity.scheme !== 'ip';
    const name = nameOf(identity);
    if (this.#users.has(name)) return true;
    if (!this.#trustsTree) return false;
    if (permissions.names(tree.acl(0), perms.all, [identity])) return true;
    return Object.values(state.access.rules?.document.roles ?? {}).some(({ members }) => members.includes(name));
  }

  /** True if a digest password can count as a login at all. */
  get knowsDigests(): boolean {
    return this.#trustsTree || [...this.#users.keys()].some((name) => name.startsWith('digest:'));
  }

  capabilitiesOf(view: EngineView, applicant: Applicant): Capabilities {
    const { identities, isScript } = applicant;
    const isLocal = countsAsLocal(view, applicant);
    const rank = this.#rankOf(identities);
    const has = (level: ConsoleLevel): boolean => rank >= consoleLevels.indexOf(level);
    if (!has('read') || !(isLocal || identities.some((one) => this.knows(view, one)))) return noCapabilities;
    const read = isAdmitted(view, identities);
    return {
      read,
      write: read && has('write'),
      inspect: this.oversees(view, applicant) || (isLocal && !view.state.access.isEnabled),
      administer: this.trusts(view, applicant) && (has('write') || (isScript && !identities.some(isLink))),
    };
  }

  /** True for an administrator. The link is a secret that the settings ask for, but a closed tree keeps its holder out. */
  trusts(view: EngineView, applicant: Applicant): boolean {
    const { identities, files } = applicant;
    if (consoleLevels[this.#rankOf(identities)] === 'admin' || isSuperuser(identities) || files === 'owner')
      return true;
    return identities.some(isLink) && isAdmitted(view, identities) && managesTree(view, [], { mayBeAnyone: true });
  }

  /** True for an administrator, the backup group, and those whom the tree names as its managers. */
  oversees(view: EngineView, applicant: Applicant): boolean {
    const { identities, files } = applicant;
    return this.trusts(view, applicant) || files !== undefined || (this.#trustsTree && managesTree(view, identities));
  }

  /** Index in `consoleLevels` of the identities' highest level in `console.users`, or else of `console.mode`. */
  #rankOf(identities: readonly Identity[]): number {
    const own = identities.flatMap((one) =>
      one.scheme === tokenScheme && !isLink(one) ? 'admin' : (this.#users.get(nameOf(one)) ?? []),
    );
    return Math.max(...(own.length > 0 ? own : [this.#mode]).map((level) => consoleLevels.indexOf(level)));
  }
}
