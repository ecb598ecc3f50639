// The members of an ensemble according to the configuration: server.N, group.N and weight.N in the static file, or in
// the dynamic file that it names. Read by load.ts.

import { EnsembleConfigError, isSafeZxid, parseEnsembleConfig, zxidZero } from '@corral/protocol';
import type { EnsembleConfig, Zxid } from '@corral/protocol';

/** This server's id and the membership of its ensemble. */
export interface Membership {
  readonly sid: number;
  /** The committed configuration. */
  readonly config: EnsembleConfig;
  /** An uncommitted configuration, newer than `config`, that was proposed before the server stopped. */
  readonly nextConfig: EnsembleConfig | undefined;
  /** The version of a newer ensemble configuration in the snapshot or log, if the configuration files override it. */
  readonly overruledVersion?: Zxid | undefined;
  /** The file that lists the members, when it is not the configuration file itself. */
  readonly dynamicFile?: string | undefined;
  /** The data still lists other members, but the `initialize` file declares them permanently gone. */
  readonly isLeftAlone?: boolean;
  /** Reconfiguration is enabled, but the server could not write beside its zoo.cfg when it started. */
  readonly isConfigReadOnly?: boolean;
}

/** The ids of all server.N lines, even if the text is otherwise invalid. */
export const listedIn = (text: string): number[] =>
  [...text.matchAll(/^\s*server\.(\d+)/gm)].map(([, sid]) => Number(sid));

export interface MemberLines {
  /** The server, group and weight lines, each with its source. */
  readonly lines: readonly { readonly text: string; readonly where: string }[];
  readonly dynamicFile: string | undefined;
  readonly configFile: string | undefined;
  readonly readFile: (path: string) => string | undefined;
}

/** The configuration of the ensemble, undefined when there is none. Throws EnsembleConfigError, which says what to change. */
export function readMembers({ lines, dynamicFile }: MemberLines): EnsembleConfig | undefined {
  if (lines.length === 0) return undefined;
  const stray = dynamicFile && lines.find(({ where }) => !where.startsWith(`${dynamicFile}:`));
  if (stray)
    throw new EnsembleConfigError(
      `${stray.where}: ${stray.text}: with dynamicConfigFile the members must be listed only in that file`,
    );
  const config = parseEnsembleConfig(lines.map(({ text }) => text).join('\n'));
  return { ...config, version: dynamicFile === undefined ? zxidZero : versionOf(dynamicFile) };
}

/**
 * Reads the proposed configuration from the .dynamic.next file, if it is newer than `current`. An unusable file is safe
 * to ignore, because the transaction log or snapshot has the proposal too.
 */
export function readNextMembers(
  current: EnsembleConfig,
  { dynamicFile, configFile, readFile }: MemberLines,
  notices: string[],
): EnsembleConfig | undefined {
  if (configFile === undefined) return undefined;
  const file = nextFileOf(configFile);
  const text = readFile(file);
  if (text === undefined) return undefined;
  const ignore = (reason: string): undefined =>
    void notices.push(`${file} is ignored (${reason}): a pending reconfiguration is taken from the data instead`);
  // Ignore .dynamic.next if zoo.cfg lists the members: an operator may have edited them since the proposal.
  if (dynamicFile === undefined) return ignore(`${configFile} lists the members itself`);
  if (text.trim() === '') return ignore('it is empty');
  try {
    const next = parseEnsembleConfig(text);
    return next.version > current.version ? next : undefined;
  } catch (error) {
    if (!(error instanceof EnsembleConfigError)) throw error;
    return ignore(error.message);
  }
}

/** The configuration version in a dynamic file's name (its hexadecimal suffix); 0 if there is none. */
function versionOf(file: string): Zxid {
  const suffix = /\.([0-9a-f]{1,16})$/i.exec(file)?.[1];
  const version = suffix === undefined ? NaN : Number.parseInt(suffix, 16);
  return isSafeZxid(version) ? version : zxidZero;
}

/** The file for a configuration that is proposed but not committed. */
export const nextFileOf = (staticFile: string): string => `${staticFile}.dynamic.next`;
