// The system properties in a JVM's options. The CLI collects those of a whole installation, and passes them in a
// variable, so that they also reach a background server without appearing on its command line.

import { splitWords } from '@corral/protocol';
import type { IgnoredSetting } from './draft.ts';
import { readingsOf } from './raw-entry.ts';
import type { RawEntry } from './raw-entry.ts';

/** One argument of `java`, and its source for messages. */
export interface JavaOption {
  readonly text: string;
  readonly where: string;
  /** The place may belong to another program, or be a backup. If it is unread, only a lost protection fails startup. */
  readonly isShared?: boolean;
  /** Whether the ZooKeeper on this data directory has this unread option; undefined if none runs. */
  readonly isInEffect?: boolean;
}

/** The JSON in the variable CORRAL_JAVA_OPTIONS. */
export interface JavaOptions {
  /** Lowest precedence first. They replace SERVER_JVMFLAGS and JVMFLAGS. */
  readonly applied: readonly JavaOption[];
  /** Options in places that this start does not read. Each place is logged, and a lost setting fails a takeover. */
  readonly unread: readonly JavaOption[];
  /** ZooKeeper's log directory. */
  readonly logDir?: string | undefined;
  /** A start file that this start applies, for advice. It need not exist yet. */
  readonly startFile?: string | undefined;
}

export interface JavaEntries extends Pick<JavaOptions, 'logDir' | 'startFile'> {
  readonly applied: readonly RawEntry[];
  readonly unread: readonly (RawEntry & Pick<JavaOption, 'isShared' | 'isInEffect'>)[];
}

interface Input {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly readFile: (path: string) => string | undefined;
}

export function propertyArgument(argument: string): RawEntry {
  const equals = argument.indexOf('=');
  const key = equals < 0 ? argument.slice(2) : argument.slice(2, equals);
  return { naming: 'argument', key, ...readingsOf(equals < 0 ? '' : argument.slice(equals + 1)), where: `-D${key}` };
}

const entriesOf = (options: readonly JavaOption[]): RawEntry[] =>
  options
    .filter(({ text }) => text.startsWith('-D'))
    .map(({ text, ...place }) => ({ ...propertyArgument(text), naming: 'property', ...place }));

/** The configuration file takes precedence over these entries, as in Apache, where it is read later. */
export function javaEntries(input: Input, problems: string[], ignored: IgnoredSetting[]): JavaEntries {
  const {
    applied = flagVariables(input, problems),
    unread = [],
    logDir,
    startFile,
  } = JSON.parse(input.env['CORRAL_JAVA_OPTIONS'] || '{}') as Partial<JavaOptions>;
  for (const { text } of applied) {
    const [key] = text.split('=');
    if (text.startsWith('-javaagent:')) ignored.push({ key, reason: 'Corral runs no Java agents' });
    else if (/^(?!-[DX-]).+=/.test(text)) ignored.push({ key, reason: 'a system property starts with -D' });
  }
  for (const key of new Set(unread.map(({ where }) => where.replace(' (environment)', ''))))
    ignored.push({
      key,
      reason: 'this way of starting does not read it; pass the properties that you need in JVMFLAGS',
    });
  const entries = entriesOf(applied);
  const noCreate = 'ZOO_DATADIR_AUTOCREATE_DISABLE';
  if ((input.env[noCreate] ?? '') !== '')
    entries.unshift({ naming: 'row', key: 'dataDirAutocreate', value: 'false', where: `${noCreate} (environment)` });
  return { applied: entries, unread: entriesOf(unread), logDir, startFile };
}

/** In the order of zkServer.sh. As in Bitnami's image, JVMFLAGS_FILE replaces JVMFLAGS. */
function flagVariables({ env, readFile }: Input, problems: string[]): JavaOption[] {
  const file = env['JVMFLAGS_FILE'];
  const JVMFLAGS = file ? readFile(file) : env['JVMFLAGS'];
  if (file && JVMFLAGS === undefined)
    problems.push(`JVMFLAGS_FILE=${file}: there is no such file; mount it, or set JVMFLAGS`);
  return Object.entries({ SERVER_JVMFLAGS: env['SERVER_JVMFLAGS'], JVMFLAGS }).flatMap(([name, flags]) =>
    splitWords(flags ?? '').map((text) => ({ text, where: `${name} (environment)` })),
  );
}
