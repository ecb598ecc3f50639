// Credentials of simulated users.

import { base64 } from '@corral/core';
import { encodeText } from '@corral/protocol';

/** Id of the model client that authenticates as the super user. It only writes access rules. */
export const superUserId = 59;

/** A user's digest ACL id. Simulated servers skip hashing, so it is just the encoded credential. */
export const digestOf = (user: string): string => `${user}:${base64(encodeText(`${user}:secret`))}`;
