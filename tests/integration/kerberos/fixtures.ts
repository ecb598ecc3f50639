// Logins against a server with a real KDC.

import { connect } from '@corral/client';
import type { Client, SaslMechanism } from '@corral/client';
import type { FlatSettings } from '@corral/config';
import { onTestFinished } from 'vitest';
import { Kdc } from '../../harness/kdc.ts';
import type { KeytabLogin } from '../../harness/kdc.ts';
import { started } from '../server/security/fixtures.ts';

export interface Site {
  readonly kdc: Kdc;
  readonly service: KeytabLogin;
  readonly alice: KeytabLogin;
  readonly address: string;
  readonly port: number;
  readonly log: () => string;
}

export async function startKdc(realms?: readonly string[]): Promise<Kdc> {
  const kdc = await Kdc.start(realms);
  onTestFinished(() => kdc.close());
  return kdc;
}

/** A KDC and a server in this process, for the current test. */
export async function startSite(settings: FlatSettings = {}, realms?: readonly string[]): Promise<Site> {
  const kdc = await startKdc(realms);
  const [service, alice] = [await kdc.add('zookeeper/localhost'), await kdc.add('alice')];
  const { server, log } = await started({ ...kdc.jaas({ Server: service }), ...settings });
  onTestFinished(() => server.stop());
  return { kdc, service, alice, port: server.port, address: `localhost:${server.port}`, log };
}

export const connectOnce = (address: string, sasl: SaslMechanism): Promise<Client> =>
  connect(address, { sasl, sessionTimeout: 120_000, timeout: 120_000, retry: (attempt) => (attempt === 0 ? 0 : null) });

/** The id with which ACLs name this client. */
export async function saslIdOf(client: Client): Promise<string> {
  const { path } = await client.create('/n', '', { acl: 'creatorAll', mode: 'ephemeralSequential' });
  return (await client.getAcl(path)).acl[0].id;
}

export async function logIn(address: string, sasl: SaslMechanism): Promise<string> {
  await using client = await connectOnce(address, sasl);
  return await saslIdOf(client);
}
