// Both sides of RFC 4752. As in ZooKeeper, no security layer is negotiated: later traffic is not signed or encrypted.

import { randomUUID } from 'node:crypto';
import type { Credentials, Service, Step } from '../messages.ts';
import { lowerPriority } from './priority.ts';
import { SecurityContext } from './security-context.ts';
import { firstToken } from './tickets.ts';

type Steps = Generator<Step, Step, Uint8Array>;

const noToken = new Uint8Array(0);
/** The SASL offer "no security layer": a bit mask of layers, then the maximum message size in three bytes. */
const noSecurityLayer = Uint8Array.of(1, 0, 0, 0);
const abandonedAfterMs = 60_000;
const unfinishedMax = 16_384;

const unfinished = new Map<string, { context: SecurityContext; steps: Steps; timer: NodeJS.Timeout }>();
let defaultRealm = '';

function* acceptorSteps(context: SecurityContext, credentials: Credentials, ticket: Uint8Array): Steps {
  const { reply, principal } = context.accept(credentials, ticket);
  const offer = context.wrap(noSecurityLayer);
  const choice = context.unwrap(yield reply.length > 0 ? { token: reply, nextToken: offer } : { token: offer });
  checkLayers(choice);
  const authorizationId = choice.subarray(noSecurityLayer.length).toString();
  defaultRealm ||= context.defaultRealm();
  // Not at startup: a cold process, or that of a client, would time out on a busy machine.
  setImmediate(lowerPriority);
  return { token: noToken, peer: { principal, authorizationId, defaultRealm } };
}

function* initiatorSteps(context: SecurityContext, first: Step): Steps {
  context.verifyServer(yield first);
  checkLayers(context.unwrap(yield { token: noToken }));
  return { token: context.wrap(noSecurityLayer) };
}

function checkLayers(message: Uint8Array): void {
  if (message.length < noSecurityLayer.length || (message[0] & noSecurityLayer[0]) === 0)
    throw new Error('the peer requires a SASL security layer; ZooKeeper has only qop=auth, and encrypts with TLS');
}

export function accept(credentials: Credentials, token: Uint8Array): Step {
  const context = new SecurityContext();
  return begin(context, acceptorSteps(context, credentials, token));
}

export async function initiate(credentials: Credentials, service: Service): Promise<Step> {
  const context = new SecurityContext();
  try {
    return begin(context, initiatorSteps(context, await firstToken(context, credentials, service)));
  } catch (error) {
    context.free();
    throw error;
  }
}

function begin(context: SecurityContext, steps: Steps): Step {
  if (unfinished.size >= unfinishedMax) end(unfinished.keys().next().value!);
  // A random login id: after a restart of this process, a counter would repeat the id of another connection's login.
  const exchange = randomUUID();
  unfinished.set(exchange, { context, steps, timer: setTimeout(end, abandonedAfterMs, exchange) });
  return next(exchange, noToken);
}

export function next(exchange: string, token: Uint8Array): Step {
  const steps = unfinished.get(exchange)?.steps;
  if (steps === undefined)
    throw new Error(`the GSSAPI login was interrupted, or took more than ${abandonedAfterMs} ms`);
  let step: IteratorResult<Step, Step> | undefined;
  try {
    step = steps.next(token);
    return step.done === true ? step.value : { ...step.value, exchange };
  } finally {
    if (step?.done !== false) end(exchange);
  }
}

function end(exchange: string): void {
  const { context, timer } = unfinished.get(exchange)!;
  unfinished.delete(exchange);
  clearTimeout(timer);
  context.free();
}
