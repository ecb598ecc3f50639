// The I/O streams, environment and signals that a CLI command may use. main.ts supplies real ones; tests use fakes.

/** The streams of a terminal, for line editing. */
export interface Terminal {
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WritableStream;
}

export type Env = Readonly<Record<string, string | undefined>>;

/** The state that a process inherits from the script that starts it. */
export interface ProcessState {
  readonly env: Env;
  readonly cwd: string;
  readonly umask?: number;
}

export interface Context {
  readonly env: Env;
  /** The path by which the program was called, if its name is zkCli or zkServer. */
  readonly script?: string | undefined;
  /** Changes the state of this process, and so of its future children. */
  enter?(state: ProcessState): void;
  /** Receives the command's results. */
  readonly stdout: {
    write(bytes: Uint8Array | string): unknown;
    readonly isTTY?: boolean | undefined;
    readonly fd?: number | undefined;
  };
  /** Resolves once stdout is flushed; rejects on a write error. `queue take` awaits it before acknowledging an item. */
  written?(): Promise<void>;
  /** Call it before each of many short writes. Those of one turn share a system call, and a slow reader delays them. */
  beforeShortWrite?(): Promise<void>;
  /** A closed stdout ends a command with exit code 0. One that prints before it changes data must call this first. */
  ignoreClosedStdout?(): void;
  /** Receives notices, prompts and errors. */
  readonly stderr: { write(text: string): unknown; readonly isTTY?: boolean | undefined };
  readonly stdin: AsyncIterable<Uint8Array | string> & { readonly isTTY?: boolean | undefined };
  /** Set only if both stdin and stdout are a terminal. */
  readonly terminal?: Terminal | undefined;
  readFile(path: string): Promise<Uint8Array>;
  /**
   * Aborts on the first terminating signal, whose name is the reason's message. After the first call, that signal no
   * longer kills the process.
   */
  interrupted(): AbortSignal;
}
