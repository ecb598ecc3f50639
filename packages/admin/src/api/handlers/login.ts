// Handlers for login, logout and the caller's identity.

import type { Me } from '@corral/api';
import type { ServerStatus } from '@corral/member';
import { corralVersion } from '@corral/platform';
import type { Handlers } from '../context/call.ts';
import { isLoggedIn } from '../web/callers.ts';
import type { Caller, Callers } from '../web/callers.ts';

const meOf = (caller: Caller, facts: ServerStatus): Me => ({
  identities: [...caller.names],
  loggedIn: isLoggedIn(caller),
  can: caller.can(),
  csrfToken: caller.login?.csrfToken ?? null,
  server: { id: facts.ensemble()?.sid ?? null, version: corralVersion },
  ...(caller.admission && { admission: caller.admission }),
});

export const loginHandlers = (callers: Callers) =>
  ({
    'GET /me': (_, { caller, facts }) => meOf(caller, facts),
    'POST /login': ({ body }, { caller, facts, reply }) => meOf(callers.logIn(caller, body, reply), facts),
    'POST /logout': (_, { caller, facts, reply }) => meOf(callers.logOut(caller, reply), facts),
  }) satisfies Partial<Handlers>;
