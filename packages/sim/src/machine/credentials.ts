// Credentials of simulated users.

import { base64 } from '@corral/core';
import { encodeText } from '@corral/protocol';

/** Id of the model client that authenticates as the super user. It only writes access rules. */
export const superUserId = 59;

/** Simulated servers use a credential as its own hash. */
export const digestOf = (user: string): string => `${user}:${base64(encodeText(`${user}:secret`))}`;
