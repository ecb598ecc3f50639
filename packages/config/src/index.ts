// The settings of a server: their table, and how they are read from files, flags and the environment.

export { isZooKeepersAuditFile } from './audit-file.ts';
export {
  adminAcceptsClients,
  hasAdminTls,
  hasClientTls,
  hasMemberTls,
  hasMetricsTls,
  requiredSchemes,
  superSubjects,
} from './check-security.ts';
export { comparedSettings, mustAgree } from './compared-settings.ts';
export { quote } from './draft.ts';
export { loadSettings } from './flat-settings.ts';
export type { FlatSettings } from './flat-settings.ts';
export { fallbackOf, valueText } from './format-value.ts';
export type { ImageLogin } from './image-logins.ts';
export { expand } from './jaas-properties.ts';
export type { JavaOption, JavaOptions } from './java-options.ts';
export { javaSpelling, reasonForDefault } from './java-values.ts';
export { LiveSettings, changesText, retainHoursDefault } from './live.ts';
export { ConfigError, loadConfig, namesIn, parseSettings, readTextFile } from './load.ts';
export type { Config, LoadedConfig } from './load.ts';
export { nextFileOf } from './members.ts';
export type { Membership } from './members.ts';
export { memberConfigFile } from './membership.ts';
export {
  availableMemory,
  memoryLimits,
  replayRoom,
  restoreRoom,
  smallMemoryBytes,
  throttlingWarning,
  totalCapacity,
  treeCapacity,
  treeWarningShare,
} from './memory-limits.ts';
export type { AvailableMemory } from './memory-limits.ts';
export { bareKey, byKey, isSecretKey, meaningOf, nearestKey } from './names.ts';
export { PropertySyntaxError, parseProperties } from './properties.ts';
export { classifyReported, lessSafe } from './protections.ts';
export { isNonstandard, maySplitQuorum, standardKey } from './quorum-keys.ts';
export { ensembleOptions, replicaOptions, tuningOf } from './replica-options.ts';
export { serverHelp } from './server-help.ts';
export { modeOf } from './server-mode.ts';
export type { ServerMode } from './server-mode.ts';
export type { Setting } from './setting.ts';
export { consoleLevels, memberUrlOf, parseConsoleUsers } from './settings-console.ts';
export type { ConsoleLevel } from './settings-console.ts';
export { ignoredKeys } from './settings-ignored.ts';
export { saslSettings, tlsSettingsOf } from './settings-security.ts';
export type { TlsSettings } from './settings-security.ts';
export { parseHeaders } from './settings-telemetry.ts';
export { chapters, settings } from './settings.ts';
export type { SettingName } from './settings.ts';
export { rows } from './sources.ts';
export { checkMembers } from './startup-mode.ts';
export { Secret, boolean, secretPlaceholder } from './value-types.ts';
