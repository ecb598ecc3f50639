// Explains the effect of a configuration key by key, without starting a server: for users who come from ZooKeeper.

import {
  ConfigError,
  PropertySyntaxError,
  bareKey,
  classifyReported,
  hasMemberTls,
  isNonstandard,
  isSecretKey,
  javaSpelling,
  lessSafe,
  loadConfig,
  maySplitQuorum,
  meaningOf,
  parseProperties,
  reasonForDefault,
  rows,
  secretPlaceholder,
  standardKey,
  valueText,
} from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import { Security } from '@corral/security';
import { unwritableConfigNotes } from './review-reconfig.ts';

export interface Reviewed {
  /** `ok`: used as written. `note`: ignored or adjusted. `problem`: prevents the server from serving. */
  readonly level: 'ok' | 'note' | 'problem';
  readonly text: string;
}

export function reviewConfig(input: Parameters<typeof loadConfig>[0]): Reviewed[] {
  try {
    return reviewed(loadConfig(input));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.problems.map((text) => ({ level: 'problem', text }));
  }
}

/** Resolves this member's host names, so that `reviewConfig` can match them with its certificate. Call it first. */
export async function lookUpOwnHost(input: Parameters<typeof loadConfig>[0]): Promise<void> {
  try {
    const loaded = loadConfig(input);
    if (hasMemberTls(loaded.config)) await new Security(loaded).lookUpOwnHost();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error; // the review reports it
  }
}

const auditNote =
  'the audit log goes to standard output, whatever logback.xml or log4j.properties says; set audit.file for a file';

function reviewed(loaded: LoadedConfig): Reviewed[] {
  const { config, sources, ignored, ensemble } = loaded;
  const notices = [...loaded.notices, ...unwritableConfigNotes(loaded)];
  const security = new Security({ config, ensemble });
  const failures = security.accessProblems().filter(({ isFailure }) => isFailure);
  const problems = [...security.joinProblems(), ...failures.map(({ text }) => text)];
  const used = rows
    .filter(([name]) => sources[name] !== 'default')
    .map(([name, row]) => `${sources[name]}: ${row.key}=${valueText(row, config[name])}`);
  const members =
    ensemble === undefined
      ? []
      : [`server.N: this is server ${ensemble.sid}, of servers ${[...ensemble.config.members.keys()].join(', ')}`];
  const audit = config.auditEnabled && config.auditFile === undefined ? [auditNote] : [];
  return [
    ...[...used, ...members].map((text): Reviewed => ({ level: 'ok', text })),
    ...ignored.map(({ key, reason }): Reviewed => ({ level: 'note', text: `${key} has no effect: ${reason}` })),
    ...[...notices, ...audit, ...security.warnings(), ...security.withoutLists(), ...security.refusedPeers()].map(
      (text): Reviewed => ({
        level: problems.includes(text) ? 'problem' : 'note',
        text,
      }),
    ),
  ];
}

/** The verdict on one ZooKeeper setting, ignoring its interaction with other settings. */
export interface ReviewedSetting {
  /** The setting's name as written in zoo.cfg. */
  readonly key: string;
  /** The setting's value, normalized for comparison. Secrets are masked. */
  readonly value: string;
  /** The normalized default; null if unknown. */
  readonly fallback: string | null;
  readonly level: Reviewed['level'];
  /** The explanation if `level` is `note` or `problem`. */
  readonly reason: string | null;
}

/** Reviews a zoo.cfg key or a system property. Opens no file, so it also works for the settings of a remote server. */
export function reviewSetting(naming: 'cfg' | 'property', written: string, text: string): ReviewedSetting {
  const meaning = meaningOf({ naming, key: written, value: text, where: '' });
  const key = bareKey(written);
  const given = { key, value: isSecretKey(key) ? secretPlaceholder : text, fallback: null };
  if (meaning.kind === 'server') return { ...given, level: 'ok', reason: null };
  if (meaning.kind !== 'row')
    return { ...given, level: meaning.kind === 'refused' ? 'problem' : 'note', reason: meaning.reason };
  const { row } = meaning;
  const fallback = row.fallback === undefined || row.kind.secret ? 'none' : valueText(row, row.fallback);
  const spelled = javaSpelling(meaning.name, text);
  if (reasonForDefault(meaning.name, spelled) !== undefined)
    return { key, value: fallback, fallback, level: 'ok', reason: null };
  const parsed = row.kind.parse(spelled);
  if (parsed === undefined) {
    const value = row.kind.redact?.(text) ?? given.value;
    return { ...given, value, level: 'problem', reason: `expected ${row.kind.expects}` };
  }
  const found = { key, value: valueText(row, parsed.value), fallback };
  const isLacking = (row.status === 'refused' || row.status === 'later') && found.value !== fallback;
  if (!isLacking) return { ...found, level: 'ok', reason: null };
  return { ...found, level: row.status === 'refused' ? 'problem' : 'note', reason: 'not supported by this version' };
}

/** Reviews every line of a zoo.cfg. Null on a syntax error. */
export function reviewLines(text: string): ReviewedSetting[] | null {
  try {
    return parseProperties(text).map(({ key, value }) => reviewSetting('cfg', key, value));
  } catch (error) {
    if (error instanceof PropertySyntaxError) return null;
    throw error;
  }
}

/** Reviews the system properties of a running ZooKeeper, which include the extra keys of its zoo.cfg with a prefix. */
export function reviewProperties(properties: Readonly<Record<string, string>>): ReviewedSetting[] {
  const entries = Object.entries(properties).map(([key, value]) =>
    key.startsWith('zookeeper.zookeeper.')
      ? ({ naming: 'cfg', key: bareKey(key), value, where: 'zoo.cfg' } as const)
      : ({ naming: 'property', key, value, where: 'system property' } as const),
  );
  const { lost, unused } = classifyReported(entries);
  const lines = entries.map((entry) => ({ ...entry, naming: 'cfg', key: bareKey(entry.key) }) as const);
  const maySplit = lines.some(isNonstandard) && maySplitQuorum(lines);
  return entries.flatMap((entry, at): ReviewedSetting[] => {
    const { naming, key, value } = entry;
    const one = reviewSetting(naming, key, value);
    if (maySplit && isNonstandard(lines[at]))
      return [
        {
          ...one,
          level: 'problem',
          reason: `releases of Corral compute different quorums from this spelling; rename the key to ${standardKey(one.key)}`,
        },
      ];
    if (lost.includes(entry))
      return [{ ...one, key, level: 'problem', reason: `the property has no effect (${one.reason}), ${lessSafe}` }];
    const reason = unused.get(entry);
    if (one.level === 'problem' && reason !== undefined) return [{ ...one, level: 'note', reason }];
    if (one.level !== 'note' || naming === 'cfg') return [one];
    // Skip JVM properties and the membership keys (server.N, group.N, weight.N).
    if (!/^zookeeper\.(?!server\.|group\.|weight\.)/.test(key)) return [];
    return [{ ...reviewSetting('cfg', one.key, value), fallback: null }];
  });
}
