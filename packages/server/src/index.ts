// The server package: a Corral server for Node.

/** Runs `corral server` until it ends. */
export { runServer } from './lifecycle/run.ts';
/** Interprets the command line of a server. */
export { ConfigError, loadConfig } from './config/load.ts';
export type { Config, LoadedConfig } from './config/load.ts';
export type { JavaOption, JavaOptions } from './config/java-options.ts';
export { lookUpOwnHost, reviewConfig, reviewLines, reviewProperties, reviewSetting } from './config-tools/review.ts';
export type { ReviewedSetting } from './config-tools/review.ts';
export { reviewKerberos } from './config-tools/review-kerberos.ts';
/** Tries the steps of a start without a change to the files, also beside the running server. */
export { rehearseStart } from './lifecycle/rehearsal.ts';
export type { RehearsedData } from './lifecycle/rehearsal.ts';
export { portFailures } from './lifecycle/rehearse-ports.ts';
export type { PortFailure } from './lifecycle/rehearse-ports.ts';
export { dataDirHolder } from './storage/data-lock.ts';
export type { DataDirHolder } from './storage/data-lock.ts';
/** Starts a server inside this process. */
export { startServer } from './lifecycle/start-server.ts';
export type { RunningServer } from './lifecycle/start-server.ts';
export type { HeldPorts } from './net/peer-network.ts';
/** Options for an in-memory server, without sockets or files, that another program drives. */
export { coreOptions } from './embedded.ts';
export type { FlatSettings } from './embedded.ts';
/** The four-letter words that this server answers. */
export { wordNames } from './four-letter/words.ts';
/** Tools for data directories. */
export { NodeFiles } from './storage/node-files.ts';
export { describeDiagnosis, diagnose, reachFindings, spaceFindings } from './data-tools/doctor.ts';
export type { DataDirectories, Diagnosis, Finding } from './data-tools/doctor.ts';
export { repair, tidyUp } from './data-tools/doctor-repair.ts';
export type { Repair } from './data-tools/doctor-repair.ts';
export { reviewTree, reviewTreeSize, treeFindings } from './data-tools/doctor-tree.ts';
export { voteFindings, voteNotes } from './data-tools/doctor-vote.ts';
export { restoreVote } from './data-tools/restore-vote.ts';
export { isUnused, planImport, runImport } from './data-tools/import.ts';
export { Purger } from './storage/purge.ts';
export { describeLogEnd, inspectLog, inspectSnapshot, isSoundEnd, logScanner } from './data-tools/inspect.ts';
export type { LogFacts, SnapshotFacts } from './data-tools/inspect.ts';
/** Client labels: the name, address and identities of the client behind each transaction. */
export { labelsInDirectory } from './storage/label-files.ts';
export { labelBlockOf, parseLabels } from './storage/label-format.ts';
export { LabelIndex } from './storage/label-index.ts';
export type { ClientLabels } from './storage/label-index.ts';
/** Helpers for TLS and SASL configuration files. Certificates are created by `@corral/server/authority`. */
export { javaClientKerberos, javaClientLogin, javaClientTls } from './security/java-client.ts';
export type { JavaKerberosLogin } from './security/java-client.ts';
export { daysUntil, warningDays } from './security/expiry.ts';
export { readCertificates, readKeyPair } from './security/stores.ts';
export { ownCredentials } from './security/tls-context.ts';
export { hashOfCas } from './security/trust-summary.ts';
export { readUsersFile, usersFileLine } from './security/users.ts';
export { hostsOf, subjectOf } from './security/x509.ts';
