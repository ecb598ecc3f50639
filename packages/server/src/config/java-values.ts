// Values that ZooKeeper starts with although they are invalid, or reads differently than their author may expect.

import { join } from 'node:path';
import type { Draft } from './draft.ts';
import { protections } from './protections.ts';
import type { Setting } from './setting.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import type { LoadInput } from './sources.ts';

/** Tuning properties, for which ZooKeeper uses the default if it cannot parse the number. */
const tuningKey =
  /^(snapCount|maxCnxns|globalOutstandingLimit|preAllocSize|commitLogCount|electionPortBindRetry|\w+SizeLimitInKb)$|^(jute|znode|nio|fsync|fastleader|netty)\.|^largeRequest|throttled?_/;

/** Their kinds accept an empty text, which is no usable value. */
const neverEmptyKey =
  /\.(superDigest|superPassword|superUser|serverconfig|authProvider|class|enabledProtocols|ciphersuites)$/;

/** ZooKeeper reads these keys of zoo.cfg like system properties. */
const lenientKeys = ['sslQuorum', 'portUnification', 'multiAddress.enabled'];

/** Why the default replaces this text. Undefined if the text is valid, or must be refused. */
export function reasonForDefault(name: SettingName, text: string): string | undefined {
  const { key, kind, from, fallback }: Setting<unknown> = settings[name];
  if ((from === 'cfg' && !lenientKeys.includes(key)) || /^(console|otel|budget)\./.test(key)) return undefined;
  // ZooKeeper compares with one exact word: forceSync=false changes nothing. Corral has always ignored its case.
  if (kind.name === 'yes/no') return /^(yes|no)$/i.test(text) ? undefined : 'expected yes or no';
  if (text === '' && neverEmptyKey.test(key)) return 'the value is empty';
  if (kind.parse(text) !== undefined) return undefined;
  if (text === '') return protections.has(name) && fallback !== false ? undefined : 'the value is empty';
  const isOff = fallback === false && (!protections.has(name) || /^(no|off|0)$/i.test(text));
  return isOff || (kind.name === 'integer' && tuningKey.test(key)) ? `expected ${kind.expects}` : undefined;
}

/** Syntax of a shell or of YAML that a properties file takes literally. */
export function literalSyntax({ kind }: Setting<unknown>, text: string): string | undefined {
  if (/\s#/.test(text)) return 'the # and what follows are part of the value; a comment needs its own line';
  if (/^(["']).*\1$/.test(text)) return 'the quotes are part of the value';
  if (kind.name !== 'path') return undefined;
  if (/^~|\$[{A-Z]/.test(text)) return '~ and variables are not expanded';
  return /^[A-Za-z]:[^\\/]/.test(text) ? 'a single backslash is an escape; write / or \\\\' : undefined;
}

/** ZooKeeper reads UTF-8 as Latin-1, and earlier releases read Latin-1 as UTF-8. Their data must not be overlooked. */
export function checkMisreadDirectories({ values, sources, problems }: Draft, listDir: LoadInput['listDir']): void {
  const hasData = (dir: string): boolean => listDir(join(dir, 'version-2')).length > 0;
  for (const name of ['dataDir', 'dataLogDir'] as const) {
    const dir = values[name];
    const misread = [Buffer.from(dir).toString('latin1'), Buffer.from(dir, 'latin1').toString()];
    const found = misread.find((other) => other !== dir && hasData(other));
    if (found !== undefined && sources[name] !== 'default' && !hasData(dir))
      problems.push(
        `${sources[name]}: ${name}=${dir}: the data is in ${found}, the same name in another encoding; rename that directory`,
      );
  }
}
