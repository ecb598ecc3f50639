// The routes about settings. `LiveSettings` does the work, as it does for the admin commands.

import { ProblemError } from '@corral/api';
import { ConfigError, changesText } from '@corral/config';
import type { Handlers } from '../context/call.ts';

export const settingHandlers = {
  'GET /config': (_, { facts }) => ({ server: facts.config.serverId, settings: facts.settings.list() }),

  'POST /config'({ body }, { facts, describe }) {
    try {
      const { changes, notices } = facts.settings.change(body.values);
      describe(changesText(changes));
      return { server: facts.config.serverId, changes: [...changes], notices: [...notices] };
    } catch (error) {
      throw error instanceof ConfigError ? new ProblemError('BadArguments', error.message) : error;
    }
  },
} satisfies Partial<Handlers>;
