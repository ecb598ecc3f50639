// Decides whether a server starts standalone, starts as an ensemble member, or refuses to start. The evidence is in
// zoo.cfg, the dynamic configuration, myid and the epoch files. If one is lost or truncated, the others still show
// membership. Conflicts fail startup, because a member running standalone would acknowledge writes that the ensemble
// never sees.

import type { EnsembleConfig, Zxid } from '@corral/protocol';
import { votersOf } from '@corral/core';

/** The inputs of the startup mode decision, gathered before any snapshot or transaction log is read. */
export interface StartupFacts {
  readonly standaloneEnabled: boolean;
  readonly reconfigEnabled: boolean;
  /** Absolute path of zoo.cfg; undefined for a server that is started without one. */
  readonly configFile: string | undefined;
  /** The file that `dynamicConfigFile` names. */
  readonly dynamicFile: string | undefined;
  /** The committed configuration; undefined if no file lists members. */
  readonly config: EnsembleConfig | undefined;
  /** A newer configuration that was proposed but not committed when the server stopped. */
  readonly next: EnsembleConfig | undefined;
  /** A dynamic configuration file next to zoo.cfg that zoo.cfg does not refer to. */
  readonly strayList: string | undefined;
  readonly myId: number | undefined;
  readonly myIdFile: string;
  /** An epoch file in the data directory: only members write them. */
  readonly epochFile: string | undefined;
}

export type StartupMode =
  | { readonly kind: 'standalone' }
  | { readonly kind: 'member' }
  | { readonly kind: 'refused'; readonly problem: string };

interface Row {
  /** Identifies the rule in tests. */
  readonly name: string;
  readonly applies: (facts: StartupFacts) => boolean;
  readonly then: 'standalone' | 'member' | ((facts: StartupFacts) => string);
}

const cfg = ({ configFile }: StartupFacts): string => configFile ?? 'the configuration';
const voters = (config: EnsembleConfig | undefined): number => (config === undefined ? 0 : votersOf(config).length);
const isListed = ({ config, next, myId }: StartupFacts): boolean =>
  myId !== undefined && (config?.members.has(myId) === true || next?.members.has(myId) === true);
const isAlone = (facts: StartupFacts): boolean => voters(facts.config) === 1 && facts.standaloneEnabled;
const onlySid = ({ config }: StartupFacts): number => [...(config?.members.keys() ?? [])][0];

const restoreAdvice = 'restore the server.N lines from another member';

/** The rules that select the startup mode. The first one that applies wins. */
export const startupRules: readonly Row[] = [
  {
    name: 'the list of members is empty',
    applies: ({ config, dynamicFile }) => config === undefined && dynamicFile !== undefined,
    then: (facts) =>
      `${facts.dynamicFile}: no server.N line, but ${cfg(facts)} names this file as the list of the ensemble's members. ` +
      `Started alone, this server would acknowledge writes that the ensemble never sees: ${restoreAdvice}; ` +
      'for a standalone server remove dynamicConfigFile',
  },
  {
    name: 'a member without members',
    applies: ({ config, standaloneEnabled }) => config === undefined && !standaloneEnabled,
    then: (facts) =>
      `${cfg(facts)}: standaloneEnabled=false, but there is no server.N line: ${restoreAdvice}; ` +
      'for a standalone server remove standaloneEnabled',
  },
  {
    name: 'a dynamic file that zoo.cfg does not refer to',
    applies: (facts) =>
      facts.strayList !== undefined &&
      (facts.config === undefined || (isAlone(facts) && facts.dynamicFile === undefined)),
    then: (facts) =>
      `${facts.strayList}: lists the members of an ensemble, but ${cfg(facts)} has neither their server.N lines nor ` +
      'dynamicConfigFile. If the server belongs to that ensemble, add dynamicConfigFile with the newest such file; ' +
      'for a standalone server move these files away',
  },
  {
    name: 'observers without voters',
    applies: (facts) => isAlone(facts) && facts.config!.members.size > 1,
    then: () => 'server.N: observers need at least two participants',
  },
  {
    name: 'alone, but more were proposed',
    applies: (facts) => isAlone(facts) && facts.next !== undefined,
    then: (facts) =>
      `${facts.dynamicFile}: only server.${onlySid(facts)} is a member, but ${cfg(facts)}.dynamic.next lists others that ` +
      'were proposed later. To continue as an ensemble set standaloneEnabled=false; for a standalone server delete that file',
  },
  {
    name: 'alone with the epochs of a member',
    applies: (facts) => (facts.config === undefined || isAlone(facts)) && facts.epochFile !== undefined,
    then: (facts) =>
      `${facts.epochFile}: was written by a member of an ensemble, but ${facts.dynamicFile ?? cfg(facts)} lists ` +
      `${facts.config === undefined ? 'no members' : `only server.${onlySid(facts)}`}. If lines are missing, ${restoreAdvice}; ` +
      (facts.config === undefined ? '' : 'to continue as an ensemble of one set standaloneEnabled=false; ') +
      'to make a standalone server of this data delete currentEpoch and acceptedEpoch there',
  },
  {
    // A myid mismatch is an error only with a dynamic file. With zoo.cfg it is harmless: images always write a myid.
    name: 'alone under the number of another server',
    applies: (facts) =>
      isAlone(facts) && facts.myId !== undefined && !isListed(facts) && facts.dynamicFile !== undefined,
    then: (facts) =>
      `${facts.myIdFile}: ${facts.myId}: there is no line server.${facts.myId}, only server.${onlySid(facts)}; ` +
      'correct myid or the server.N line',
  },
  { name: 'alone', applies: (facts) => facts.config === undefined || isAlone(facts), then: 'standalone' },
  {
    name: 'a member without a number',
    applies: ({ myId }) => myId === undefined,
    then: ({ myIdFile }) => `${myIdFile}: missing: write the number of this server's server.N line into it`,
  },
  {
    name: 'a myid without a server.N line',
    applies: (facts) => !isListed(facts) && !facts.reconfigEnabled,
    then: ({ myIdFile, myId }) =>
      `${myIdFile}: ${myId}: there is no line server.${myId}; correct myid or add that line`,
  },
  { name: 'member', applies: () => true, then: 'member' },
];

export function decideStartupMode(facts: StartupFacts): StartupMode {
  const { then } = startupRules.find((row) => row.applies(facts))!;
  return typeof then === 'string' ? { kind: then } : { kind: 'refused', problem: then(facts) };
}

// The code below checks the configured members against the member list stored in snapshots and logged reconfigs.

/** The membership according to the configuration files. */
export interface ListedMembers {
  readonly sid: number;
  readonly config: EnsembleConfig;
  readonly next: EnsembleConfig | undefined;
  readonly reconfigEnabled: boolean;
  /** The dynamic configuration file; undefined if the members are listed in zoo.cfg, which only an operator edits. */
  readonly dynamicFile: string | undefined;
  /** True if the data directory contains a file named `initialize`. */
  readonly hasInitializeFile: boolean;
}

export type MembersCheck =
  | {
      readonly kind: 'fine';
      readonly next: EnsembleConfig | undefined;
      readonly notice?: string;
      /** The version of the ensemble configuration stored in the data, if the configuration files override it. */
      readonly overruledVersion?: Zxid;
      /** The `initialize` file declares all other former members permanently gone. */
      readonly isLeftAlone?: boolean;
    }
  | { readonly kind: 'refused'; readonly problem: string; readonly advice: string };

/** Compares the list of members in the files with the one in the data (`logged`). */
export function checkMembers(listed: ListedMembers, logged: EnsembleConfig | undefined): MembersCheck {
  const { sid: self, config, next, reconfigEnabled, dynamicFile, hasInitializeFile } = listed;
  if (logged === undefined || logged.members.size === 0) return { kind: 'fine', next };
  // A newer configuration in the data is a pending reconfig. If its voters' ids match, the files win anyway: the data
  // may be a backup of another ensemble, with different hosts.
  const isPending = reconfigEnabled && logged.version > config.version;
  if (haveSameVoters(config, logged) && !(isPending && dynamicFile !== undefined && !haveSameWeights(config, logged))) {
    const isOverruled = logged.version > config.version && logged.version !== next?.version;
    return { kind: 'fine', next, ...(isOverruled && { overruledVersion: logged.version }) };
  }
  // A logged reconfig applies even without its .dynamic.next file, because commits need a quorum of both the old and
  // the new configuration.
  if (isPending && next !== undefined && next.version >= logged.version)
    return { kind: 'fine', next: next.version > logged.version ? next : logged };
  if (isPending)
    return {
      kind: 'fine',
      next: logged,
      notice: `the pending reconfiguration to ${namesOf(logged)} is missing from .dynamic.next: it is taken from the data`,
    };
  const hasLostVoters = votersOf(logged).some((sid) => !config.members.has(sid));
  // The files can be ahead of the log only on a learner: a sole voter logs each configuration before committing it.
  const isBehind = config.version > logged.version && !votersOf(config).includes(self);
  const isLeftAlone = hasLostVoters && votersOf(config).length === 1 && !isBehind;
  if (isLeftAlone && !hasInitializeFile)
    return {
      kind: 'refused',
      problem: contradiction(config, logged),
      advice:
        `${restoreAdvice}; if the others are permanently gone, put an empty file \`initialize\` into ` +
        'the data directory (dataLogDir, if set): this server then continues without them',
    };
  const isOtherText = logged.version === config.version && config.version > 0;
  const mayDiverge = logged.version >= config.version && haveDisjointQuorums(config, logged);
  // Reject a dynamic file that may be truncated. A file that only adds members cannot result from truncation.
  if (dynamicFile !== undefined && !isLeftAlone && (isOtherText || (mayDiverge && hasLostVoters)))
    return {
      kind: 'refused',
      problem: contradiction(config, logged),
      advice: `${restoreAdvice}; if the members were changed by hand, list them in zoo.cfg instead of this file`,
    };
  if (!mayDiverge) return { kind: 'fine', next, isLeftAlone };
  return {
    kind: 'fine',
    next,
    isLeftAlone,
    notice:
      `the members are ${namesOf(config)} now, but were ${namesOf(logged)} when this data was written: ` +
      'no server may run with the old list, or the ensemble splits in two',
  };
}

const contradiction = (config: EnsembleConfig, logged: EnsembleConfig): string =>
  `it lists ${namesOf(config)}, but the data of this server was written in an ensemble of ${namesOf(logged)}`;

const namesOf = (config: EnsembleConfig): string => {
  const sids = votersOf(config);
  return `${sids.length === 1 ? 'server' : 'servers'} ${sids.join(', ')}`;
};

function haveSameVoters(a: EnsembleConfig, b: EnsembleConfig): boolean {
  const others = new Set(votersOf(b));
  return votersOf(a).length === others.size && votersOf(a).every((sid) => others.has(sid));
}

function haveSameWeights(a: EnsembleConfig, b: EnsembleConfig): boolean {
  const groupOf = ({ groups = new Map() }: EnsembleConfig, sid: number): number | undefined =>
    [...groups].find(([, sids]) => sids.includes(sid))?.[0];
  return votersOf(a).every((sid) => groupOf(a, sid) === groupOf(b, sid) && a.weights?.get(sid) === b.weights?.get(sid));
}

/** True if a quorum of `a` and a quorum of `b` can be disjoint. Always true with hierarchical quorums. */
export function haveDisjointQuorums(a: EnsembleConfig, b: EnsembleConfig): boolean {
  if (a.groups !== undefined || b.groups !== undefined) return true;
  const [ours, theirs] = [votersOf(a), votersOf(b)];
  const shared = ours.filter((sid) => theirs.includes(sid)).length;
  const neededOfShared = (all: number): number => Math.max(0, Math.floor(all / 2) + 1 - (all - shared));
  return neededOfShared(ours.length) + neededOfShared(theirs.length) <= shared;
}
