// The server package: a Corral server for Node.

/** Runs `corral server` until it ends. */
export { runServer } from './run.ts';
/** Interprets the command line of a server. */
export { ConfigError } from './config/load.ts';
export { loadConfig } from './aliases.ts';
export type { Config, LoadedConfig } from './aliases.ts';
export { lookUpOwnHost, reviewConfig, reviewLines, reviewProperties, reviewSetting } from './config/review.ts';
export type { ReviewedSetting } from './config/review.ts';
export { dataDirHolder } from './data-lock.ts';
export type { DataDirHolder } from './data-lock.ts';
/** Starts a server inside this process. */
export { startServer } from './start-server.ts';
export type { RunningServer } from './start-server.ts';
export type { HeldPorts } from './net/peer-network.ts';
/** Settings for a core that another program drives. */
export { coreOptions } from './embedded.ts';
export type { FlatSettings } from './embedded.ts';
/** The four-letter words that this server answers. */
export { wordNames } from './admin/four-letter.ts';
/** Tools for data directories. */
export { NodeFiles } from './storage/node-files.ts';
export { describeDiagnosis, diagnose } from './storage/doctor.ts';
export type { DataDirectories, Diagnosis, Finding } from './storage/doctor.ts';
export { repair, tidyUp } from './storage/doctor-repair.ts';
export type { Repair } from './storage/doctor-repair.ts';
export { voteFindings, voteNotes } from './storage/doctor-vote.ts';
export { restoreVote } from './storage/restore-vote.ts';
export { isUnused, planImport, runImport } from './storage/import.ts';
export { Purger, dataDirInUse } from './aliases.ts';
export { describeLogEnd, inspectLog, inspectSnapshot, isSoundEnd, logScanner } from './storage/inspect.ts';
export type { LogFacts, SnapshotFacts } from './storage/inspect.ts';
/** The files of TLS and SASL. `@corral/server/authority` makes certificates. */
export { warningDays } from './cluster/checks.ts';
export { javaClientTls } from './security/java-client.ts';
export { daysUntil } from './security/security.ts';
export { readCertificates, readKeyPair } from './security/stores.ts';
export { ownCredentials } from './security/tls-context.ts';
export { readUsersFile, usersFileLine } from './security/users.ts';
export { hostsOf, subjectOf } from './security/x509.ts';
