// Java replaces `${name}` with a system property, in the location of a JAAS file and in its values.

import { EOL, release, type, userInfo } from 'node:os';
import { delimiter, sep } from 'node:path';
import type { Draft } from './draft.ts';
import { Secret } from './value-types.ts';
import type { RawEntry } from './raw-entry.ts';
import type { LoadInput } from './sources.ts';

export type JaasProperties = Readonly<Record<string, Secret>>;

/** Java's user.name and user.home: from the password database, where a container's user may have no entry. */
function account(): { username: string; homedir: string } {
  try {
    return userInfo();
  } catch {
    return { username: '?', homedir: '?' };
  }
}

/** The properties that a JVM on Linux predefines, except those that describe the JVM itself, such as java.home. */
const predefined = new Map<string, () => string>([
  ['/', () => sep],
  ['file.separator', () => sep],
  ['path.separator', () => delimiter],
  ['line.separator', () => EOL],
  ['user.home', () => account().homedir],
  ['user.name', () => account().username],
  ['user.dir', () => process.cwd()],
  ['java.io.tmpdir', () => '/tmp'],
  ['os.name', type],
  ['os.version', release],
  ['os.arch', () => process.arch.replace('x64', 'amd64').replace('arm64', 'aarch64')],
]);

/**
 * Replaces each `${name}` with that system property; undefined if one is not set. As in Java, `${{...}}` and an
 * unclosed `${` are literal text.
 */
export function expand(text: string, properties: JaasProperties = {}): string | undefined {
  const parts = text.split(/(\$\{\{[^]*?(?:\}\}|$)|\$\{[^}]*\})/).map((part, at) => {
    if (at % 2 === 0 || part.startsWith('${{')) return part;
    const name = part.slice(2, -1);
    return Object.hasOwn(properties, name) ? properties[name].reveal() : predefined.get(name)?.();
  });
  return parts.includes(undefined) ? undefined : parts.join('');
}

/** An entry's system property name. ZooKeeper turns an extra key of zoo.cfg into `zookeeper.<key>`. */
const propertyName = ({ naming, key }: RawEntry): string => (naming === 'cfg' ? `zookeeper.${key}` : key);

const propertiesOf = (entries: readonly RawEntry[]): JaasProperties =>
  Object.fromEntries(entries.map((entry) => [propertyName(entry), new Secret(entry.value)]));

/** Expands the location of the JAAS file, and returns the configured properties that the location or the file refers to. */
export function takeJaasProperties(
  { values, ignored }: Draft,
  entries: readonly RawEntry[],
  readFile: LoadInput['readFile'],
): JaasProperties | undefined {
  const location = values.jaasFile;
  if (location === undefined) return undefined;
  values.jaasFile = expand(location, propertiesOf(entries)) ?? location;
  let text = location;
  try {
    text += readFile(values.jaasFile) ?? '';
  } catch {
    // Ignore an unreadable JAAS file: the server reports it when it loads its users, and other commands do not need it.
  }
  const used = entries.filter((entry) => text.includes(`\${${propertyName(entry)}}`));
  ignored.splice(0, Infinity, ...ignored.filter((one) => !used.some(({ key }) => key === one.key)));
  return used.length === 0 ? undefined : propertiesOf(used);
}
