// The members of an ensemble according to the configuration: server.N, group.N and weight.N in the static file, or in
// the dynamic file that it names. Read by load.ts.

import { EnsembleConfigError, isSafeZxid, parseEnsembleConfig, zxidZero } from '@corral/protocol';
import type { EnsembleConfig, Zxid } from '@corral/protocol';

/** A member's place in its ensemble. */
export interface EnsemblePlace {
  readonly sid: number;
  /** In force. */
  readonly config: EnsembleConfig;
  /** Proposed before the server stopped, newer than `config`. */
  readonly nextConfig: EnsembleConfig | undefined;
  /** Of a newer list in the data, over which the files prevail. */
  readonly overruledVersion?: Zxid | undefined;
  /** The file that lists the members, when it is not the configuration file itself. */
  readonly dynamicFile?: string | undefined;
  /** The data still has the others in its list, whom the file `initialize` has declared gone. */
  readonly isLeftAlone?: boolean;
}

/** The servers that a text has lines of, whatever else is wrong with it. */
export const listedIn = (text: string): number[] =>
  [...text.matchAll(/^\s*server\.(\d+)/gm)].map(([, sid]) => Number(sid));

export interface MemberLines {
  /** `server.1=...` and its like, with the place each came from. */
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
      `${stray.where}: ${stray.text}: with dynamicConfigFile the members stand in that file only`,
    );
  const config = parseEnsembleConfig(lines.map(({ text }) => text).join('\n'));
  return { ...config, version: dynamicFile === undefined ? zxidZero : versionOf(dynamicFile) };
}

/** The last proposed configuration, if it is newer. A file that is ignored costs nothing: the data has the proposal too. */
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
  // An operator may have listed the members by hand since.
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

/** The hexadecimal suffix of the name; 0 when it has none. */
function versionOf(file: string): Zxid {
  const suffix = /\.([0-9a-f]{1,16})$/i.exec(file)?.[1];
  const version = suffix === undefined ? NaN : Number.parseInt(suffix, 16);
  return isSafeZxid(version) ? version : zxidZero;
}

/** The file of a configuration that is proposed and not in force yet. */
export const nextFileOf = (staticFile: string): string => `${staticFile}.dynamic.next`;
