// The users and passwords that Bitnami's image takes from variables. Its entry script writes them to a JAAS file; here they
// stay in memory, so the file system may be read-only.

import { splitWords } from '@corral/protocol';
import { Secret } from './value-types.ts';

export interface ImageLogin {
  readonly username: string;
  readonly password: Secret;
}

export interface ImageLogins {
  /** The users that clients may log in as. */
  readonly clients: readonly ImageLogin[];
  /** Quorum SASL: the accepted users and this member's login. Undefined unless ZOO_ENABLE_QUORUM_AUTH is on. */
  readonly members: { readonly users: readonly ImageLogin[]; readonly own: ImageLogin } | undefined;
}

type Pair = readonly [users: string, passwords: string];

const clients: Pair = ['ZOO_SERVER_USERS', 'ZOO_SERVER_PASSWORDS'];
const members: Pair = ['ZOO_QUORUM_SERVER_USERS', 'ZOO_QUORUM_SERVER_PASSWORDS'];
const own: Pair = ['ZOO_QUORUM_LEARNER_USER', 'ZOO_QUORUM_LEARNER_PASSWORD'];

export const loginVariables = [...clients, ...members, ...own];

/** Reads SASL users from the ZOO_* variables. Reports missing ones in `problems`, without quoting any value. */
export function imageLogins(set: ReadonlyMap<string, string>, membersLogIn: boolean, problems: string[]): ImageLogins {
  const listed = (pair: Pair): ImageLogin[] => {
    const [names, passwords] = pair.map((variable) => splitWords(set.get(variable)?.replaceAll(/[,;]/g, ' ') ?? ''));
    if (names.length === passwords.length)
      return names.map((username, at) => ({ username, password: new Secret(passwords[at]) }));
    problems.push(
      `${pair[0]} has ${names.length} entries and ${pair[1]} has ${passwords.length}; each user needs one password`,
    );
    return [];
  };
  if (!membersLogIn) return { clients: listed(clients), members: undefined };
  const missing = [...members, ...own].filter((variable) => !set.has(variable));
  if (missing.length > 0) problems.push(`ZOO_ENABLE_QUORUM_AUTH=yes needs ${missing.join(', ')}`);
  const login = { username: set.get(own[0]) ?? '', password: new Secret(set.get(own[1]) ?? '') };
  return { clients: listed(clients), members: { users: listed(members), own: login } };
}
