// Ports, paths and host names of a simulated ensemble.

export const clientPort = 2181;
export const electionPort = 3888;
export const quorumPort = 2888;
export const dataDir = '/data';
export const historyDirs = { snapDir: dataDir, logDir: dataDir };
/** Marks the first start of a new ensemble: no epoch has been accepted yet. */
export const initializeFile = `${dataDir}/initialize`;

/** The file of the active or the proposed configuration. */
export const configFile = (which: 'active' | 'next'): string => `${dataDir}/config.${which}`;

/** Server 3 has the address 10.0.0.3 and the display name C. */
export const hostOf = (sid: number): string => `10.0.0.${sid}`;
export const sidOfHost = (host: string): number => Number(host.slice(host.lastIndexOf('.') + 1));
export const nameOf = (sid: number): string => String.fromCharCode(0x40 + sid);
export const sidOfName = (name: string): number => name.charCodeAt(0) - 0x40;

/** The snapshots and logs from before a SNAP. */
export const keptDir = '/data/history';

export const onlyVoterFile = `${dataDir}/onlyVoter`;
