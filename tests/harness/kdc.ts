// A real MIT KDC on loopback, with its configuration, database and keytabs in one temporary directory.

import { execFileSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { aptInstall } from './install.ts';
import { freePort } from './ports.ts';
import { ended, killGroup, run, start } from './process.ts';
import { until } from './wait.ts';

export interface KeytabLogin {
  readonly principal: string;
  readonly keytab: string;
  readonly configFile: string;
}

export class Kdc {
  readonly dir = mkdtempSync(join(tmpdir(), 'corral-kdc-'));
  readonly configFile = join(this.dir, 'krb5.conf');
  /** The environment of a program that uses this KDC. */
  readonly env = { KRB5_CONFIG: this.configFile, KRB5_KDC_PROFILE: this.configFile };
  readonly #log = join(this.dir, 'kdc.log');
  readonly #pidFile = join(this.dir, 'kdc.pid');
  readonly #realms: readonly string[];
  #child: ChildProcess | undefined;
  #files = 0;

  private constructor(realms: readonly string[], port: number) {
    this.#realms = realms;
    const off = ['dns_lookup_kdc', 'dns_lookup_realm', 'dns_uri_lookup', 'dns_canonicalize_hostname', 'rdns'];
    const lines = [
      ['[libdefaults]', `default_realm = ${realms[0]}`, 'udp_preference_limit = 1', 'qualify_shortname = ""'],
      [`default_ccache_name = ${this.dir}/no-tickets`, ...off.map((key) => `${key} = false`)],
      ['[logging]', `kdc = FILE:${this.#log}`, '[domain_realm]', `localhost = ${realms[0]}`, '[realms]'],
      ...realms.map((realm) => [
        `${realm} = {`,
        ...['kdc', 'kdc_listen', 'kdc_tcp_listen'].map((key) => `${key} = 127.0.0.1:${port}`),
        ...['database_name', 'key_stash_file'].map((key) => `${key} = ${this.dir}/${realm}.${key}`),
        'max_renewable_life = 1d',
        '}',
      ]),
    ];
    writeFileSync(this.configFile, `${lines.flat().join('\n')}\n`);
  }

  /** The first realm is the default. */
  static async start(realms: readonly string[] = ['CORRAL.TEST']): Promise<Kdc> {
    await aptInstall(['krb5-kdc', 'krb5-admin-server', 'krb5-user', 'procps']);
    const kdc = new Kdc(realms, await freePort());
    for (const realm of realms) await run('kdb5_util', ['-r', realm, 'create', '-s', '-P', 'test'], { env: kdc.env });
    await kdc.restart();
    return kdc;
  }

  /** `wrapper` is a command that runs the KDC, such as faketime. */
  async restart(...wrapper: string[]): Promise<void> {
    await this.stop();
    writeFileSync(this.#log, '');
    const [program, ...args] = [
      ...wrapper,
      'krb5kdc',
      '-n',
      '-P',
      this.#pidFile,
      ...this.#realms.flatMap((realm) => ['-r', realm]),
    ];
    this.#child = start(program, args, { env: { ...process.env, ...this.env }, stdio: 'ignore' });
    await until(() => readFileSync(this.#log, 'utf8').includes('commencing operation'));
  }

  admin(args: readonly string[], realm = this.#realms[0]): Promise<string> {
    return run('kadmin.local', ['-r', realm, ...args], { env: this.env });
  }

  /** Creates a principal and its keytab. `options` are those of kadmin's addprinc. */
  async add(name: string, ...options: string[]): Promise<KeytabLogin> {
    const principal = name.includes('@') ? name : `${name}@${this.#realms[0]}`;
    await this.admin(['addprinc', '-randkey', ...options, principal], principal.split('@')[1]);
    return this.newKey(principal);
  }

  /** Changes a principal's key, and adds it to a keytab. */
  async newKey(principal: string, keytab = this.#newFile('keytab')): Promise<KeytabLogin> {
    await this.admin(['ktadd', '-k', keytab, principal], principal.split('@')[1]);
    return { principal, keytab, configFile: this.configFile };
  }

  /** Adds the key of a password to a keytab under any version number, as is common with Active Directory. */
  addPassword(principal: string, password: string, version: number, keytab = this.#newFile('keytab')): KeytabLogin {
    const input = `addent -password -p ${principal} -k ${version} -e aes256-cts\n${password}\nwkt ${keytab}\n`;
    execFileSync('ktutil', { input, env: { ...process.env, ...this.env } });
    return { principal, keytab, configFile: this.configFile };
  }

  /** Lets the users of another realm get tickets for the services of the default realm. */
  async trust(other: string): Promise<void> {
    const [own] = this.#realms;
    for (const realm of [own, other]) await this.admin(['addprinc', '-pw', 'trust', `krbtgt/${own}@${other}`], realm);
  }

  /** Returns a new ticket cache. */
  async kinit({ principal, keytab }: KeytabLogin, ...options: string[]): Promise<string> {
    const cache = this.#newFile('tickets');
    await run('kinit', [...options, '-c', cache, '-kt', keytab, principal], { env: this.env });
    return cache;
  }

  /** Writes a JAAS file with these sections, and returns the system properties that select it and this KDC. */
  jaas(sections: Readonly<Record<string, KeytabLogin>>, options = ''): Record<string, string> {
    const file = this.#newFile('jaas');
    const module =
      'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true doNotPrompt=true';
    const texts = Object.entries(sections).map(
      ([name, { keytab, principal }]) =>
        `${name} { ${module} ${options} keyTab="${keytab}" principal="${principal}"; };\n`,
    );
    writeFileSync(file, texts.join(''));
    return { 'java.security.auth.login.config': file, 'java.security.krb5.conf': this.configFile };
  }

  /** The KDC accepts connections but does not answer, until `restart`. */
  freeze(): void {
    killGroup(this.#child!, 'SIGSTOP');
  }

  async stop(): Promise<void> {
    const child = this.#child;
    if (child?.exitCode !== null || child.signalCode !== null) return;
    // Spare a wrapper, so that it can clean up.
    process.kill(Number(readFileSync(this.#pidFile, 'utf8')), 'SIGKILL');
    await ended(child);
  }

  async close(): Promise<void> {
    await this.stop();
    rmSync(this.dir, { recursive: true, force: true });
  }

  #newFile(extension: string): string {
    return join(this.dir, `${++this.#files}.${extension}`);
  }
}

interface Helper {
  readonly pid: number;
  /** Its resident bytes, or 0 after its end. */
  readonly rss: () => number;
  /** The bytes that it has allocated. Unlike `rss`, they omit the pages of files, which the kernel evicts and reads again. */
  readonly allocated: () => number;
}

/** The newest Kerberos helper of a process. */
export async function helperOf(parent: number): Promise<Helper> {
  const pid = Number(await run('pgrep', ['--newest', '--parent', String(parent), '--full', 'kerberos.*helper']));
  const file = `/proc/${pid}/status`;
  const bytesOf = (field: string): number => {
    const status = existsSync(file) ? readFileSync(file, 'utf8') : '';
    return 1024 * Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1] ?? 0);
  };
  return { pid, rss: () => bytesOf('VmRSS'), allocated: () => bytesOf('RssAnon') + bytesOf('VmSwap') };
}
