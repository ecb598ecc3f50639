// One GSSAPI security context. It owns every native name and credential that it creates, until `free`.

import { accessSync, constants, statSync } from 'node:fs';
import type { Credentials, Service } from '../messages.ts';
import { renumberedKeytabs } from './keytabs.ts';
import { gss, input } from './library.ts';
import type { Handle } from './library.ts';

const usages = { initiate: 1, accept: 2 };
const flags = { mutual: 2, sequence: 8, integrity: 32 };

/** The library's messages. GSSAPI's minor status has neither a stable number nor the ticket's key version. */
const missingVersion = /^Cannot find key for .*? kvno (-?\d+) in keytab/;
const wrongKey = /^(Cannot decrypt ticket|No key table entry)/;

interface Accepted {
  /** Empty unless the initiator asks for mutual authentication. */
  readonly reply: Uint8Array;
  readonly principal: string;
}

export class SecurityContext {
  readonly #gss = gss();
  readonly #context: Handle = [null];
  readonly #credential: Handle = [null];
  readonly #names: Handle[] = [];
  #target: unknown;

  /** Selects the keys of this principal, even if the keytab has others. `keytab` is a name with its type. */
  useKey(principal: string | undefined, keytab: string | undefined): void {
    this.#gss.call('acquire_cred_from', ...this.#acquisition(principal, usages.accept, { keytab }), null);
  }

  /** Logs in for `initiate`; with a keytab, this contacts the KDC. Returns the ticket's remaining seconds. */
  async logIn({ principal, keytab, ticketCache }: Credentials): Promise<number> {
    const store = { client_keytab: keytabName(keytab), ccache: ticketCache };
    const seconds = [0];
    await this.#gss.callInPool('acquire_cred_from', ...this.#acquisition(principal, usages.initiate, store), seconds);
    return seconds[0];
  }

  /** Verifies the initiator's ticket. If the keytab lacks its key version, tries the principal's other keys. */
  accept({ principal, keytab: file }: Credentials, token: Uint8Array): Accepted {
    const keytab = keytabName(file);
    try {
      return this.#accept(principal, keytab, token);
    } catch (error) {
      const version = missingVersion.exec((error as Error).message)?.[1];
      if (version === undefined || keytab === undefined || principal === undefined) throw error;
      for (const renumbered of renumberedKeytabs(keytab, principal, Number(version) >>> 0)) {
        this.free();
        try {
          return this.#accept(principal, renumbered, token);
        } catch (other) {
          if (!wrongKey.test((other as Error).message)) throw other;
        }
      }
      throw error;
    }
  }

  #accept(service: string | undefined, keytab: string | undefined, token: Uint8Array): Accepted {
    this.useKey(service, keytab);
    const name = this.#newName();
    const reply = this.#gss.output((out) => {
      const args = [this.#context, this.#credential[0], input(token), null, name, null, out, null, null, null];
      if (!this.#gss.call('accept_sec_context', ...args))
        throw new Error('the SASL token is not a plain Kerberos ticket');
    });
    return { reply, principal: this.#display(name) };
  }

  /** Returns the first token. Contacts the KDC unless the service's ticket is cached. */
  async initiate(service: Service): Promise<Uint8Array> {
    this.#target = this.#import(service);
    const token = {};
    await this.#gss.callInPool('init_sec_context', ...this.#initiation(null, token));
    return this.#gss.output(() => undefined, token);
  }

  /** Throws unless the reply to `initiate` proves that the server has the service's key. */
  verifyServer(reply: Uint8Array): void {
    this.#gss.output((out) => {
      if (!this.#gss.call('init_sec_context', ...this.#initiation(input(reply), out)))
        throw new Error('the server did not authenticate itself in its GSSAPI reply');
    });
  }

  wrap(message: Uint8Array): Buffer {
    return this.#gss.output((out) => this.#gss.call('wrap', this.#context[0], 0, 0, input(message), null, out));
  }

  unwrap(token: Uint8Array): Buffer {
    return this.#gss.output((out) => this.#gss.call('unwrap', this.#context[0], input(token), out, null, null));
  }

  /** The realm that the library appends to a bare name; empty if krb5.conf has none. */
  defaultRealm(): string {
    const name = this.#newName();
    try {
      this.#gss.call('canonicalize_name', this.#import({ type: 'principal', name: 'x' }), this.#gss.mechanism, name);
    } catch {
      return '';
    }
    return this.#display(name).slice('x@'.length);
  }

  free(): void {
    if (this.#context[0] !== null) this.#gss.call('delete_sec_context', this.#context, null);
    if (this.#credential[0] !== null) this.#gss.call('release_cred', this.#credential);
    for (const name of this.#names.splice(0)) this.#gss.call('release_name', name);
  }

  #acquisition(principal: string | undefined, usage: number, store: Record<string, string | undefined>): unknown[] {
    const name = principal === undefined ? null : this.#import({ type: 'principal', name: principal });
    const elements = Object.entries(store).flatMap(([key, value]) => (value === undefined ? [] : [{ key, value }]));
    const entries = elements.length === 0 ? null : { count: elements.length, elements };
    return [name, 0, this.#gss.mechanisms, usage, entries, this.#credential, null];
  }

  #initiation(token: object | null, out: object): unknown[] {
    const wanted = flags.mutual | flags.sequence | flags.integrity;
    const { mechanism } = this.#gss;
    return [this.#credential[0], this.#context, this.#target, mechanism, wanted, 0, null, token, null, out, null, null];
  }

  #newName(): Handle {
    const name: Handle = [null];
    this.#names.push(name);
    return name;
  }

  #import({ type, name: text }: Service): unknown {
    const name = this.#newName();
    const written = type === 'hostBased' ? text.replace('/', '@') : text;
    this.#gss.call('import_name', input(Buffer.from(written)), this.#gss.nameTypes[type], name);
    return name[0];
  }

  #display([name]: Handle): string {
    const bytes = this.#gss.output((out) => this.#gss.call('display_name', name, out, null));
    // Reject invalid UTF-8: lossy decoding could give two principals the same name.
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  }
}

/** Checks the file first, because the library reports an unreadable client keytab only as missing credentials. */
function keytabName(file: string | undefined): string | undefined {
  if (file === undefined) return undefined;
  try {
    accessSync(file, constants.R_OK);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const problem = code === 'ENOENT' ? 'does not exist' : `is not readable by user ${process.getuid?.()} (${code})`;
    throw new Error(`the keytab ${problem}`, { cause });
  }
  if (!statSync(file).isFile()) throw new Error('the keytab is not a regular file');
  return `FILE:${file}`;
}

/** Throws unless the keytab has a key of the principal. */
export function checkKeytab(credentials: Credentials): void {
  const context = new SecurityContext();
  try {
    context.useKey(credentials.principal, keytabName(credentials.keytab));
  } finally {
    context.free();
  }
}
