// Fetches a member's settings, connections and metrics. Each may be missing, because ZooKeeper can disable both
// four-letter words and the AdminServer.

import { fourLetterWord, refusalIn, textOf } from '@corral/admin-client';
import type { Answer, Port } from '@corral/admin-client';
import { reviewProperties, reviewSetting } from '@corral/doctor';
import type { ReviewedSetting } from '@corral/doctor';
import { formatHostPort } from '@corral/protocol';
import type { Admin, AdminPorts } from './admin-ports.ts';
import { connectionsOf } from './connections.ts';
import type { Connection } from './connections.ts';
import { fieldsOf } from './four-letter.ts';
import { anonymous } from './passwords.ts';
import { isOwner, ownerIn } from './reported-admin.ts';

type Fields = Readonly<Record<string, unknown>>;

export interface Details {
  readonly settings: readonly ReviewedSetting[];
  /** True if the system properties were read. A property missing from `settings` then has its default value. */
  readonly hasProperties: boolean;
  /** The member's client connections; null if it does not report them. */
  readonly connections: readonly Connection[] | null;
  /** Keyed by metric name without `zk_`. Null if the member does not report them. */
  readonly metrics: Fields | null;
}

export interface MemberQuery {
  readonly id: number;
  readonly endpoint: Port;
  /** Candidate addresses of this member's AdminServer. */
  readonly admins: readonly Admin[];
  readonly ports: AdminPorts;
  readonly queryMs: number;
}

/** Maps the keys of the four-letter word `conf` to their names in the AdminServer's `configuration` response. */
const runtimeSettings = {
  tickTime: 'tick_time',
  maxClientCnxns: 'max_client_cnxns',
  minSessionTimeout: 'min_session_timeout',
  maxSessionTimeout: 'max_session_timeout',
  initLimit: null,
  syncLimit: null,
} as const;

export async function askDetails(asked: MemberQuery): Promise<Details> {
  const [conf, cons, mntr, admin] = await Promise.all([
    word('conf', asked),
    word('cons', asked),
    word('mntr', asked),
    askAdmin(asked),
  ]);
  const reported = fieldsOf(conf ?? '');
  const running = Object.entries(runtimeSettings).flatMap(([key, name]) => {
    const value = textOf(reported[key] ?? (name === null ? null : admin?.configuration[name]));
    return value === null ? [] : [{ ...reviewSetting('cfg', key, value), fallback: null }];
  });
  const written = admin?.properties ? propertiesOf(admin.properties) : null;
  const server = formatHostPort(asked.endpoint);
  const json = admin?.connections ?? null;
  return {
    settings: [...running, ...(written ?? [])],
    hasProperties: written !== null,
    connections: json === null && cons === null ? null : connectionsOf({ server, text: cons, json }),
    metrics: mntr === null ? (admin?.monitor ?? null) : fieldsOf(mntr.replaceAll(/^zk_/gm, '')),
  };
}

/** Sends a four-letter word. Returns null if it is not whitelisted or the member does not respond. */
async function word(name: string, { endpoint, queryMs }: MemberQuery): Promise<string | null> {
  const text = await fourLetterWord(name, endpoint, queryMs).catch(() => null);
  return text === null || refusalIn(text) !== undefined ? null : text;
}

interface AdminFacts {
  readonly configuration: Fields;
  readonly properties: Fields | null;
  readonly connections: Answer | null;
  readonly monitor: Fields | null;
}

/** Queries the member's AdminServer without a password: the port may be a guess, and anything may listen there. */
async function askAdmin({ id, endpoint, admins, ports }: MemberQuery): Promise<AdminFacts | null> {
  const ask = async (admin: Admin, path: string): Promise<(Answer & Fields) | null> => {
    const { answer } = await ports.ask(admin, { path }, { login: anonymous });
    return answer?.error === null ? answer : null;
  };
  const all = await Promise.all(admins.map((admin) => ask(admin, 'configuration')));
  // Match both id and port, because several ensembles may share a host. The response does not include the TLS port.
  const clientPorts = endpoint.tls === undefined ? [endpoint.port] : [];
  const at = all.findIndex((one) => isOwner(ownerIn(one), { id, clientPorts }));
  if (at < 0) return null;
  const [properties, connections, monitor] = await Promise.all(
    ['system_properties', 'connections', 'monitor'].map((name) => ask(admins[at], name)),
  );
  return { configuration: all[at]!, properties, connections, monitor };
}

const propertiesOf = (properties: Fields): ReviewedSetting[] =>
  reviewProperties(Object.fromEntries(Object.entries(properties).map(([key, value]) => [key, textOf(value) ?? ''])));
