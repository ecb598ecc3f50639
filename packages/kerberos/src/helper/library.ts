// Bindings of MIT's GSSAPI library (RFC 2744).

import type { LibraryHandle } from 'koffi';
import { loadKoffi } from './load-koffi.ts';
import type { Koffi } from './load-koffi.ts';

/** A native pointer, in an array so that a call can write it. */
export type Handle = [pointer: unknown];

interface OutputBuffer {
  length?: number;
  value?: unknown;
}

const file = 'libgssapi_krb5.so.2';

/** The parameters of each `gss_` function, after the minor status. */
const signatures = {
  import_name: 'buffer *, void *, _Out_ void **',
  canonicalize_name: 'void *, void *, _Out_ void **',
  display_name: 'void *, _Out_ buffer *, void *',
  acquire_cred_from: 'void *, uint32, void *, int, store *, _Out_ void **, void *, _Out_ uint32 *',
  init_sec_context:
    'void *, _Inout_ void **, void *, void *, uint32, uint32, void *, buffer *, void *, _Out_ buffer *, void *, void *',
  accept_sec_context:
    '_Inout_ void **, void *, buffer *, void *, _Out_ void **, void *, _Out_ buffer *, void *, void *, void *',
  wrap: 'void *, int, uint32, buffer *, void *, _Out_ buffer *',
  unwrap: 'void *, buffer *, _Out_ buffer *, void *, void *',
  display_status: 'uint32, int, void *, _Inout_ uint32 *, _Out_ buffer *',
  release_buffer: 'buffer *',
  release_name: '_Inout_ void **',
  release_cred: '_Inout_ void **',
  delete_sec_context: '_Inout_ void **, void *',
};

type Name = keyof typeof signatures;
type NativeFunction = ReturnType<LibraryHandle['func']>;

const continueNeeded = 1;
const statusTypes = { major: 1, minor: 2 };

export const input = (value: Uint8Array): object => ({ length: value.length, value });

class Library {
  readonly koffi = loadKoffi();
  readonly #handle = open(this.koffi);
  readonly #functions = new Map<string, NativeFunction>();
  readonly mechanism = this.#constant('gss_mech_krb5');
  readonly mechanisms = this.#constant('gss_mech_set_krb5');
  readonly nameTypes = {
    principal: this.#constant('GSS_KRB5_NT_PRINCIPAL_NAME'),
    hostBased: this.#constant('GSS_C_NT_HOSTBASED_SERVICE'),
  };

  /** Calls a GSSAPI function. Returns false if it needs another token. Throws with the library's message on failure. */
  call(name: Name, ...args: unknown[]): boolean {
    const minor = [0];
    return this.#check(this.#gss(name)(minor, ...args) as number, minor[0]);
  }

  /** Like `call`, in the thread pool. Its messages are less detailed, because the library keeps details per thread. */
  async callInPool(name: Name, ...args: unknown[]): Promise<boolean> {
    const minor = [0];
    const major = await new Promise<number>((resolve, reject) => {
      const done = (error: Error | null, status: number): void => (error ? reject(error) : resolve(status));
      this.#gss(name).async(minor, ...args, done);
    });
    return this.#check(major, minor[0]);
  }

  /** Copies the buffer that `fill` obtains from the library, and frees it. A failed call may allocate one too. */
  output(fill: (buffer: OutputBuffer) => unknown, buffer: OutputBuffer = {}): Buffer {
    try {
      fill(buffer);
      const { length = 0, value } = buffer;
      return Buffer.from(length === 0 ? [] : (this.koffi.decode(value, 'uint8', length) as Uint8Array));
    } finally {
      if (buffer.length !== undefined) this.call('release_buffer', buffer);
    }
  }

  /** Empties a ticket cache. GSSAPI has no function for this. */
  destroyCache(name: string): void {
    const [context, cache]: Handle[] = [[null], [null]];
    if (this.bind('int krb5_init_context(_Out_ void **)')(context) !== 0) return;
    if (this.bind('int krb5_cc_resolve(void *, str, _Out_ void **)')(context[0], name, cache) === 0)
      this.bind('int krb5_cc_destroy(void *, void *)')(context[0], cache[0]);
    this.bind('void krb5_free_context(void *)')(context[0]);
  }

  #check(major: number, minor: number): boolean {
    if (major <= continueNeeded) return major === 0;
    const describe = (code: number, type: number): string =>
      this.output((text) => this.#gss('display_status')([0], code, type, null, [0], text)).toString();
    const detail = minor === 0 ? '' : describe(minor, statusTypes.minor);
    throw new Error(/^(Success|Unknown (code|error).*|)$/.test(detail) ? describe(major, statusTypes.major) : detail);
  }

  #gss(name: Name): NativeFunction {
    return this.bind(`uint32 gss_${name}(_Out_ uint32 *, ${signatures[name]})`);
  }

  /** Binds a function of GSSAPI, or of the krb5 library beneath it. */
  bind(prototype: string): NativeFunction {
    if (!this.#functions.has(prototype)) this.#functions.set(prototype, this.#handle.func(prototype));
    return this.#functions.get(prototype)!;
  }

  #constant(name: string): unknown {
    return this.koffi.decode(this.#handle.symbol(name), 'void *');
  }
}

function open(koffi: Koffi): LibraryHandle {
  // koffi's default stack for asynchronous calls is too small for the DNS resolver and for Kerberos plugins.
  koffi.config({ async_stack_size: 1 << 20 });
  koffi.struct('buffer', { length: 'size_t', value: 'void *' });
  koffi.struct('entry', { key: 'str', value: 'str' });
  koffi.struct('store', { count: 'uint32', elements: 'entry *' });
  koffi.struct('keyblock', { magic: 'int32', type: 'int32', length: 'uint', contents: 'void *' });
  koffi.struct('keytab_entry', {
    magic: 'int32',
    principal: 'void *',
    time: 'int32',
    version: 'uint',
    key: 'keyblock',
  });
  try {
    return koffi.load(file);
  } catch (cause) {
    const packages = 'libgssapi-krb5-2 (Debian, Ubuntu) or krb5-libs (Red Hat, Alpine)';
    throw new Error(`Kerberos needs Linux with MIT's ${file}: install the package ${packages}`, { cause });
  }
}

let loaded: Library | Error | undefined;

/** Loads the library on first use. Throws an error that names the missing package. */
export function gss(): Library {
  try {
    loaded ??= new Library();
  } catch (error) {
    loaded = error as Error; // koffi cannot be configured twice
  }
  if (loaded instanceof Error) throw loaded;
  return loaded;
}
