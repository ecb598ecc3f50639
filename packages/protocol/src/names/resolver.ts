// Host name resolution for server, client and CLI. Every request queries the name service, so that address changes are
// picked up. The last answer is the fallback, so that a DNS outage does not prevent connections.

/** `addresses` is empty only together with an `error`. With both, the addresses are the last known ones. */
export interface NameAnswer<T = string> {
  readonly addresses: readonly T[];
  readonly error?: (Error & { readonly code?: string | undefined }) | undefined;
}

export type NameCallback<T = string> = (answer: NameAnswer<T>) => void;

export interface NameResolverOptions<T = string> {
  /** Asks the name service. Calls `done` exactly once, however late, and does not throw. */
  readonly lookup: (name: string, done: NameCallback<T>) => void;
  /** Starts a timer, and returns the function that cancels it. */
  readonly after: (ms: number, task: () => void) => () => void;
}

interface Lookup<T> {
  readonly waiting: NameCallback<T>[];
  /** Callers that take the last known addresses once the lookup is slow. */
  readonly impatient: NameCallback<T>[];
  fallback: NameAnswer<T> | undefined;
}

const fallbackAfterMs = 200;
/** Bounds the cache, because client certificates can name any number of hosts. */
const namesMax = 4096;

/** Runs at most one lookup per name. Callbacks may run before the call returns. */
export class NameResolver<T = string> {
  readonly #options: NameResolverOptions<T>;
  /** The last known addresses by host name, least recently used first. */
  readonly #known = new Map<string, readonly T[]>();
  readonly #lookups = new Map<string, Lookup<T>>();

  constructor(options: NameResolverOptions<T>) {
    this.#options = options;
  }

  /** The addresses from the last successful lookup of `name`; empty if it has never resolved. */
  lastKnown(name: string): readonly T[] {
    return this.#known.get(name.toLowerCase()) ?? [];
  }

  /** Answers with the current addresses, or with the last known ones if the lookup fails or is slow. */
  resolve(name: string, done: NameCallback<T>): void {
    const fallback = this.#lookups.get(name.toLowerCase())?.fallback;
    if (fallback === undefined) this.#join(name.toLowerCase(), 'impatient', done);
    else done(fallback);
  }

  /** Looks up `name`. Unlike `resolve`, it does not fall back to cached addresses just because the lookup is slow. */
  refresh(name: string, done: NameCallback<T>): void {
    this.#join(name.toLowerCase(), 'waiting', done);
  }

  #join(name: string, queue: 'waiting' | 'impatient', done: NameCallback<T>): void {
    const running = this.#lookups.get(name);
    if (running !== undefined) return void running[queue].push(done);
    const lookup: Lookup<T> = { waiting: [], impatient: [], fallback: undefined };
    lookup[queue].push(done);
    this.#lookups.set(name, lookup);
    const known = this.lastKnown(name);
    const fallBack = (): void => {
      const error = new Error(`the lookup of ${name} takes more than ${fallbackAfterMs} ms`);
      const fallback = (lookup.fallback = { addresses: known, error });
      for (const caller of lookup.impatient.splice(0)) caller(fallback);
    };
    const cancel = known.length > 0 ? this.#options.after(fallbackAfterMs, fallBack) : undefined;
    this.#options.lookup(name, ({ addresses, error }) => {
      cancel?.();
      this.#lookups.delete(name);
      const answer =
        addresses.length > 0
          ? { addresses }
          : { addresses: known, error: error ?? new Error(`host name ${name} has no address`) };
      if (answer.addresses.length > 0) this.#remember(name, answer.addresses);
      for (const caller of [...lookup.impatient, ...lookup.waiting]) caller(answer);
    });
  }

  #remember(name: string, addresses: readonly T[]): void {
    this.#known.delete(name);
    this.#known.set(name, addresses);
    if (this.#known.size > namesMax) this.#known.delete(this.#known.keys().next().value!);
  }
}
