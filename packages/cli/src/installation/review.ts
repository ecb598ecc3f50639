// Checks a configuration, its key stores and its logins without starting a server.

import { lookUpOwnHost, reviewConfig, reviewKerberos } from '@corral/doctor';

export type Findings = ReturnType<typeof reviewConfig>;

export async function reviewStartup(input: Parameters<typeof reviewConfig>[0]): Promise<Findings> {
  await lookUpOwnHost(input);
  const found = reviewConfig(input);
  return found.some(({ level }) => level === 'problem') ? found : [...found, ...(await reviewKerberos(input))];
}
