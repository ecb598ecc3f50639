// The parts of Node that name lookups use. Callers pass `process`, so this package still imports nothing.

export interface NodeProcess {
  readonly execPath: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  getBuiltinModule(id: string): unknown;
}

export interface LookupAddress {
  readonly address: string;
  readonly family: number;
}

export type DnsLookup = (
  name: string,
  options: { all: true },
  done: (error: Error | null, found: LookupAddress[]) => void,
) => void;

interface Handle {
  ref(): void;
  unref(): void;
}

export interface Child extends Handle {
  readonly pid?: number;
  readonly channel?: Handle | null;
  /** Sends an IPC message to the child process. Absent if the process could not be started. */
  send?(message: string): void;
  on(event: string, listener: (message: never) => void): void;
  kill(signal: string): void;
}

interface Modules {
  child_process: { spawn(program: string, args: readonly string[], options: object): Child };
  dns: {
    lookup: DnsLookup;
    getDefaultResultOrder(): string;
  };
  net: { isIP(text: string): number };
  sea: { isSea(): boolean };
  timers: {
    setTimeout(task: () => void, ms: number): Handle;
    clearTimeout(timer: Handle): void;
    setImmediate(task: () => void): void;
  };
}

export const builtin = <K extends keyof Modules>(node: NodeProcess, id: K): Modules[K] =>
  node.getBuiltinModule(`node:${id}`) as Modules[K];

/** Starts an unref'd timer. After an event loop stall, DNS answers that arrived meanwhile can still cancel it. */
export function after(node: NodeProcess, ms: number, task: () => void): () => void {
  const timers = builtin(node, 'timers');
  let isCancelled = false;
  const run = (): void => (isCancelled ? undefined : task());
  const timer = timers.setTimeout(() => timers.setImmediate(run), ms);
  timer.unref();
  return () => {
    isCancelled = true;
    timers.clearTimeout(timer);
  };
}
