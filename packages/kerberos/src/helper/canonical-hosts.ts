// Finds the canonical DNS names of members. A known name is returned at once and refreshed in the background, so that
// a DNS outage delays no election.

import { lookup, lookupService } from 'node:dns/promises';

const known = new Map<string, string>();
const inFlight = new Map<string, Promise<string>>();

export async function canonicalHost(host: string): Promise<string> {
  const refreshed = inFlight.get(host) ?? refresh(host).finally(() => inFlight.delete(host));
  inFlight.set(host, refreshed);
  return known.get(host) ?? (await refreshed);
}

async function refresh(host: string): Promise<string> {
  const name = await reverseName(host).catch(() => known.get(host) ?? host);
  known.set(host, name);
  return name;
}

/** As in Java, a reverse name counts only if it resolves back to the address. */
async function reverseName(host: string): Promise<string> {
  const { address } = await lookup(host);
  const { hostname } = await lookupService(address, 0);
  return (await lookup(hostname, { all: true })).some((found) => found.address === address) ? hostname : host;
}
