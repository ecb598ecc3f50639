// Admin commands that show settings and change the hot ones. `LiveSettings` does the work.

import { ConfigError, changesText } from '@corral/config';
import type { ServerStatus } from '@corral/member';
import type { Answer, Call } from './json.ts';

export const list = ({ config, settings }: ServerStatus): Answer<'settings'> => ({
  server_id: config.serverId,
  settings: settings.list(),
});

/** Changes the hot settings in the query. On failure, `error` has one line per problem. */
export function change(facts: ServerStatus, query: Call['query'], describe: Call['describe']): Answer<'set_settings'> {
  try {
    const changed = facts.settings.change(query);
    describe(changesText(changed.changes));
    return { server_id: facts.config.serverId, ...changed };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { error: error.message };
  }
}

/** Changes only the request rate limits budget.perAddress and budget.perIdentity. */
export function setBudgets(
  facts: ServerStatus,
  query: Call['query'],
  describe: Call['describe'],
): Answer<'set_budgets'> {
  const given = Object.entries(query);
  if (!given.every(([name, value]) => /^per(Address|Identity)$/.test(name) && /^\d{1,9}$/.test(value)))
    return { error: 'expected perAddress=N or perIdentity=N, in requests per second; 0 is no limit' };
  if (given.length > 0)
    change(facts, Object.fromEntries(given.map(([name, value]) => [`budget.${name}`, value])), describe);
  const { config } = facts.settings;
  return { per_address: config.budgetPerAddress, per_identity: config.budgetPerIdentity };
}
