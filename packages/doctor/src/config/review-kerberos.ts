// Tests the Kerberos logins of a configuration against the KDC. Each service logs in to itself, which reveals an outdated
// key, an unknown principal and clock skew.

import { lstatSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadConfig, namesIn } from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import type { Credentials } from '@corral/kerberos';
import { Kerberos, Security, nameOfHost } from '@corral/security';
import type { KerberosAcceptor } from '@corral/security';
import type { Reviewed } from './review.ts';

interface Trial {
  readonly login: Credentials;
  readonly service: string;
  /** Undefined for another member's service, whose key is not here. */
  readonly accept: KerberosAcceptor | undefined;
  /** The server only accepts logins with this key; the login is the doctor's own. */
  readonly isServiceKey?: boolean;
}

/** The KDC refuses the login of a principal, but still issues tickets for its service. */
const loginForbidden = /Password has expired|KDC policy rejects/;
/** These also occur if the service is deleted or disabled. */
const loginPerhapsForbidden = /Client .*not found in Kerberos database|have been revoked|Generic preauthentication/;

/** Tries the Kerberos logins of a valid configuration; empty if it has none. */
export async function reviewKerberos(input: Parameters<typeof loadConfig>[0]): Promise<Reviewed[]> {
  const loaded = loadConfig(input);
  const logins = new Security(loaded).kerberosLogins;
  if (Object.values(logins).every((login) => login === undefined)) return [];
  const stateDir = makeScratch();
  if (stateDir === undefined) return [{ level: 'note', text: noScratch }];
  const kerberos = new Kerberos(loaded, stateDir);
  try {
    const found = await Promise.all((await trialsOf(kerberos, logins, loaded)).map((one) => attempt(kerberos, one)));
    if (logins.server ?? logins.quorumServer) found.push(...reviewReplayCaches(loaded.config.dataDir, input.env));
    return [...new Map(found.map((one) => [one.text, one])).values()];
  } finally {
    kerberos.close();
    rmSync(stateDir, { recursive: true, force: true });
  }
}

const noScratch = 'Kerberos: the logins are not tested, because no temporary directory is writable; set TMPDIR';

/** A directory for the replay cache of the trials, outside the data. A container may have no writable /tmp. */
function makeScratch(): string | undefined {
  for (const parent of [tmpdir(), '/dev/shm']) {
    try {
      return mkdtempSync(join(parent, 'corral-doctor-'));
    } catch {
      // Try the next one.
    }
  }
  return undefined;
}

/** The library refuses every login unless krb5_UID.rcache2 is a writable file of that user. */
function reviewReplayCaches(dataDir: string, env: NodeJS.ProcessEnv): Reviewed[] {
  if (env['KRB5RCACHENAME'] !== undefined || (env['KRB5RCACHETYPE'] ?? 'dfl') !== 'dfl') return [];
  const dir = env['KRB5RCACHEDIR'] ?? dataDir;
  return namesIn(dir).flatMap((name): Reviewed[] => {
    const user = Number(/^krb5_(\d+)\.rcache2$/.exec(name)?.[1]);
    if (Number.isNaN(user)) return [];
    const file = join(dir, name);
    const stats = lstatSync(file);
    if (stats.uid === user && stats.isFile() && (user === 0 || (stats.mode & 0o600) === 0o600)) return [];
    const fault = stats.uid === user ? 'is not a writable regular file' : `belongs to user ${stats.uid}`;
    const text =
      `Kerberos: the replay cache ${file} ${fault}, so a server that runs as user ${user} refuses every login; ` +
      'delete it, or set KRB5RCACHEDIR to a directory that this user owns';
    return [{ level: [process.geteuid?.(), statSync(dir).uid].includes(user) ? 'problem' : 'note', text }];
  });
}

async function trialsOf(
  kerberos: Kerberos,
  { server, quorumServer, quorumLearner }: Security['kerberosLogins'],
  { ensemble }: LoadedConfig,
): Promise<Trial[]> {
  const trials = [server, quorumServer]
    .filter((key) => key !== undefined)
    .map((key): Trial => ({
      login: key,
      isServiceKey: true,
      service: kerberos.withOwnHost(key).principal!,
      accept: kerberos.acceptor(key, ({ principal }) => principal),
    }));
  if (ensemble === undefined || quorumLearner === undefined) return trials;
  const members = [...ensemble.config.members].flatMap(([sid, { addresses }]) =>
    addresses.map(({ host }) => ({ sid, host })),
  );
  const hosts = members.map(({ host }) => nameOfHost(host));
  for (const { sid, host } of members) {
    const accept = sid === ensemble.sid && quorumServer ? kerberos.memberAcceptor(quorumServer, hosts) : undefined;
    trials.push({ login: quorumLearner, service: await kerberos.memberPrincipal(host), accept });
  }
  return trials;
}

async function attempt(kerberos: Kerberos, { login, service, accept, isServiceKey }: Trial): Promise<Reviewed> {
  const user = kerberos.withOwnHost(login).principal ?? 'the owner of the ticket cache';
  try {
    await kerberos.check(login);
    const initiator = kerberos.initiator(login, service);
    for (let token = await initiator.step(new Uint8Array(0)); token !== null;) {
      const step = await accept?.(token);
      if (step !== undefined && 'reason' in step) throw new Error(`${service} refuses ${user}: ${step.reason}`);
      token = step?.kind === 'challenge' ? await initiator.step(step.token) : null;
    }
    return { level: 'ok', text: `Kerberos: ${user} ${accept ? 'can log in to' : 'gets a ticket for'} ${service}` };
  } catch (error) {
    const { message } = error as Error;
    const isForbidden =
      loginForbidden.test(message) || (login.onlyAccepts === true && loginPerhapsForbidden.test(message));
    if (isServiceKey !== true || !isForbidden) return { level: 'problem', text: message };
    return { level: 'note', text: `the key of ${service} is not tested, so try a client's login. ${message}` };
  }
}
