// The server log: JSON lines, or readable text on a terminal. Lines are buffered until `open` has loaded pino. If the
// process exits before that, `flush` writes them.

import type { Writable } from 'node:stream';
import { escapeControls, escapeControlsInLines } from '@corral/text';
import type { Logger as PinoLogger } from 'pino';

export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal';

export type LogFields = Readonly<Record<string, unknown>>;

export interface LogOptions {
  readonly level: LogLevel;
  readonly format: 'json' | 'pretty';
  /** The stream that log lines are written to, usually standard output. */
  readonly destination: Writable;
  /** Wall-clock time in milliseconds. */
  readonly now: () => number;
}

const levels: readonly LogLevel[] = ['trace', 'debug', 'info', 'warn', 'error', 'fatal'];

/** Limit on lines buffered before `open`. Further lines are dropped. */
const bufferedLinesMax = 1000;

/** Lines are dropped while the destination holds more unwritten bytes than this. */
const unreadBytesMax = 16 << 20;

interface LogLine {
  readonly time: number;
  readonly level: LogLevel;
  readonly fields: LogFields;
  readonly message: string;
}

export class Logger {
  readonly #options: LogOptions;
  #threshold: number;
  #buffered: LogLine[] = [];
  #pino: PinoLogger | undefined;
  /** Timestamp of the line being written; in the past for a buffered line. */
  #lineTime = 0;
  #dropped = 0;

  constructor(options: LogOptions) {
    this.#options = options;
    this.#threshold = levels.indexOf(options.level);
  }

  trace(fields: LogFields, message: string): void {
    this.#write('trace', fields, message);
  }
  debug(fields: LogFields, message: string): void {
    this.#write('debug', fields, message);
  }
  info(fields: LogFields, message: string): void {
    this.#write('info', fields, message);
  }
  warn(fields: LogFields, message: string): void {
    this.#write('warn', fields, message);
  }
  error(fields: LogFields, message: string): void {
    this.#write('error', fields, message);
  }
  fatal(fields: LogFields, message: string): void {
    this.#write('fatal', fields, message);
  }

  setLevel(level: LogLevel): void {
    this.#threshold = levels.indexOf(level);
  }

  /** Lets callers skip collecting fields for a line that would not be written. */
  isOn(level: LogLevel): boolean {
    return levels.indexOf(level) >= this.#threshold;
  }

  /** Loads pino and writes the buffered lines. */
  async open(): Promise<void> {
    const { format, destination } = this.#options;
    const { pino } = await import('pino');
    const target =
      format === 'pretty'
        ? (await import('pino-pretty')).default({
            destination,
            colorize: isTerminal(destination),
            ignore: 'pid,hostname',
          })
        : destination;
    this.#pino = pino(
      {
        level: 'trace', // `isOn` does the filtering
        base: null,
        formatters: { level: (label) => ({ level: label }) },
        timestamp: () => `,"time":"${new Date(this.#lineTime).toISOString()}"`,
      },
      target,
    );
    const buffered = this.#buffered;
    this.#buffered = [];
    for (const line of buffered) this.#emit(line);
  }

  /** Writes the log lines buffered during startup as JSON. Does nothing once `open` has run. */
  flush(): void {
    const buffered = this.#buffered;
    this.#buffered = [];
    for (const { level, time, fields, message } of buffered) {
      const line = { level, time: new Date(time).toISOString(), ...fields, msg: message };
      this.#options.destination.write(`${JSON.stringify(line, plainValue)}\n`);
    }
  }

  #write(level: LogLevel, fields: LogFields, message: string): void {
    if (!this.isOn(level)) return;
    const line = { time: this.#options.now(), level, fields, message };
    if (this.#pino !== undefined) this.#emit(line);
    else if (this.#buffered.length < bufferedLinesMax) this.#buffered.push(line);
  }

  #emit(line: LogLine): void {
    if (this.#options.destination.writableLength > unreadBytesMax) return void this.#dropped++;
    this.#lineTime = line.time;
    if (this.#dropped > 0)
      this.#pino?.warn({ lines: this.#dropped }, `log lines were dropped: over ${unreadBytesMax} bytes were unread`);
    this.#dropped = 0;
    // pino-pretty does not escape control characters that clients send, unlike the JSON format.
    if (this.#options.format === 'json') this.#pino?.[line.level](line.fields, line.message);
    else this.#pino?.[line.level](printable(line.fields), escapeControls(line.message));
  }
}

const isTerminal = (stream: Writable): boolean => 'isTTY' in stream && stream.isTTY === true;

function plainValue(_: string, value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString();
  if (value instanceof Error) return { type: value.name, message: value.message, stack: value.stack };
  return value;
}

function printable(fields: LogFields): LogFields {
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, printableValue(value)]));
}

function printableValue(value: unknown): unknown {
  if (typeof value === 'string') return escapeControls(value);
  if (!(value instanceof Error)) return value;
  const { name, message, stack = '' } = value;
  return { type: name, message: escapeControls(message), stack: escapeControlsInLines(stack) };
}
