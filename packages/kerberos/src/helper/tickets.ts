// Obtains and renews the tickets of initiators. Tickets from a keytab stay in memory, in one cache per service, so a
// service with a valid ticket never waits for the KDC.

import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Credentials, Service, Step } from '../messages.ts';
import { gss } from './library.ts';
import { SecurityContext, checkKeytab } from './security-context.ts';

const kinitTimeoutMs = 60_000;
const renewalMaxMs = 86_400_000;

/** Names of the in-memory ticket caches whose ticket no server has refused. */
const usable = new Set<string>();
const latestRequests = new Map<string, Promise<Step>>();
const renewing = new Set<string>();

const cacheOf = (credentials: Credentials, service: Service): string =>
  `MEMORY:${JSON.stringify([credentials, service])}`;

export const forgetTickets = (credentials: Credentials, service: Service): void =>
  void usable.delete(cacheOf(credentials, service));

export async function logIn(credentials: Credentials): Promise<void> {
  const context = new SecurityContext();
  try {
    if (credentials.keytab !== undefined) checkKeytab(credentials);
    // A keytab's ticket must not replace those in the user's cache.
    const ticketCache =
      credentials.keytab === undefined ? credentials.ticketCache : `MEMORY:${JSON.stringify(credentials)}`;
    if ((await context.logIn({ ...credentials, ticketCache })) === 0) throw new Error('ticket expired');
  } finally {
    context.free();
  }
}

/** Requests for one service run in sequence and share a failure, so an unresponsive KDC occupies only one thread. */
export async function firstToken(context: SecurityContext, credentials: Credentials, service: Service): Promise<Step> {
  const cache = cacheOf(credentials, service);
  const obtain = credentials.keytab === undefined ? fromTicketCache : fromKeytab;
  const request = Promise.resolve(latestRequests.get(cache)).then(() => obtain(context, credentials, service));
  latestRequests.set(cache, request);
  try {
    return await request;
  } finally {
    if (latestRequests.get(cache) === request) latestRequests.delete(cache);
  }
}

async function fromKeytab(context: SecurityContext, credentials: Credentials, service: Service): Promise<Step> {
  const ticketCache = cacheOf(credentials, service);
  if (usable.has(ticketCache)) {
    try {
      await context.logIn({ principal: credentials.principal, ticketCache });
      return { token: await context.initiate(service), reusesTicket: true };
    } catch {
      // The ticket has expired: log in again.
      context.free();
      usable.delete(ticketCache);
    }
  }
  checkKeytab(credentials);
  gss().destroyCache(ticketCache);
  await context.logIn({ ...credentials, ticketCache });
  const token = await context.initiate(service);
  usable.add(ticketCache);
  return { token };
}

async function fromTicketCache(context: SecurityContext, credentials: Credentials, service: Service): Promise<Step> {
  void keepRenewing(credentials, await context.logIn(credentials));
  return { token: await context.initiate(service) };
}

/** Runs `kinit -R` at half of the remaining lifetime, until the ticket expires. The next login reports an expiry. */
async function keepRenewing(credentials: Credentials, lifetimeSeconds: number): Promise<void> {
  const { ticketCache, principal } = credentials;
  const args = ['-R', ...(ticketCache ? ['-c', ticketCache] : []), ...(principal ? ['--', principal] : [])];
  const key = args.join(' ');
  if (renewing.has(key)) return;
  renewing.add(key);
  for (let seconds = lifetimeSeconds; seconds > 0;) {
    await sleep(Math.min((seconds * 1000) / 2, renewalMaxMs));
    await new Promise((done) => execFile('kinit', args, { timeout: kinitTimeoutMs }, done));
    const context = new SecurityContext();
    seconds = await context.logIn(credentials).catch(() => 0);
    context.free();
  }
  renewing.delete(key);
}
