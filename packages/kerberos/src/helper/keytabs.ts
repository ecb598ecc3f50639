// Offers the keys of a keytab under another version number. MIT's library tries only the version that a ticket names.
// Java also tries another, so keytabs that were made from a password often have an arbitrary number.

import { randomUUID } from 'node:crypto';
import { gss } from './library.ts';
import type { Handle } from './library.ts';

interface Entry {
  readonly principal: unknown;
  readonly version: number;
}

/** The parameters of each `krb5_` function, after the library context. */
const signatures = {
  parse_name: 'str, _Out_ void **',
  principal_compare: 'void *, void *',
  free_principal: 'void *',
  kt_resolve: 'str, _Out_ void **',
  kt_start_seq_get: 'void *, _Out_ void **',
  kt_next_entry: 'void *, _Out_ keytab_entry *, _Inout_ void **',
  kt_end_seq_get: 'void *, _Inout_ void **',
  kt_add_entry: 'void *, keytab_entry *',
  kt_close: 'void *',
  free_keytab_entry_contents: 'keytab_entry *',
};

const context: Handle = [null];

function call(name: keyof typeof signatures, ...args: unknown[]): number {
  if (context[0] === null && gss().bind('int krb5_init_context(_Out_ void **)')(context) !== 0)
    throw new Error('the Kerberos library cannot be initialized: check krb5.conf');
  return gss().bind(`int krb5_${name}(void *, ${signatures[name]})`)(context[0], ...args) as number;
}

function obtain(name: 'parse_name' | 'kt_resolve' | 'kt_start_seq_get', from: unknown): Handle {
  const handle: Handle = [null];
  const code = call(name, from, handle);
  if (code !== 0) throw new Error(`the keytab cannot be read: krb5_${name} failed with code ${code}`);
  return handle;
}

/**
 * Yields the name of an in-memory keytab for each key version of the principal, newest first. It holds those keys under
 * the number `version`, until the loop continues.
 */
export function* renumberedKeytabs(keytab: string, principal: string, version: number): Generator<string> {
  const entries = readEntries(keytab);
  let name: unknown = null;
  try {
    [name] = obtain('parse_name', principal);
    const own = entries.filter((entry) => call('principal_compare', entry.principal, name) !== 0);
    for (const stored of new Set(own.map((entry) => entry.version).sort((a, b) => b - a))) {
      const copyName = `MEMORY:${randomUUID()}`;
      const [copy] = obtain('kt_resolve', copyName);
      try {
        for (const entry of own) if (entry.version === stored) call('kt_add_entry', copy, { ...entry, version });
        yield copyName;
      } finally {
        call('kt_close', copy);
      }
    }
  } finally {
    call('free_principal', name);
    for (const entry of entries) call('free_keytab_entry_contents', entry);
  }
}

/** The caller must free the entries. */
function readEntries(name: string): Entry[] {
  const [keytab] = obtain('kt_resolve', name);
  try {
    const cursor = obtain('kt_start_seq_get', keytab);
    const entries: Entry[] = [];
    for (let entry = {}; call('kt_next_entry', keytab, entry, cursor) === 0; entry = {}) entries.push(entry as Entry);
    call('kt_end_seq_get', keytab, cursor);
    return entries;
  } finally {
    call('kt_close', keytab);
  }
}
