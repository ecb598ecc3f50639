// Java replaces `${name}` with a system property, in the location of a JAAS file and in its values.

import type { Draft } from './draft.ts';
import { Secret } from './kinds.ts';
import type { RawEntry } from './raw-entry.ts';
import type { LoadInput } from './sources.ts';

export type JaasProperties = Readonly<Record<string, Secret>>;

/** Undefined if a property is not set. */
export function expand(text: string, properties: JaasProperties = {}): string | undefined {
  const parts = text.split(/\$\{([^{}]*)\}/).map((part, at) => {
    if (at % 2 === 0 || part === '/') return part;
    return Object.hasOwn(properties, part) ? properties[part].reveal() : undefined;
  });
  return parts.includes(undefined) ? undefined : parts.join('');
}

/** Expands the location, and returns the properties that are no settings and that it or the file names. */
export function takeJaasProperties(
  { values, ignored }: Draft,
  entries: readonly RawEntry[],
  readFile: LoadInput['readFile'],
): JaasProperties | undefined {
  const location = values.jaasFile;
  const given = entries
    .filter(({ naming, key }) => naming !== 'cfg' && ignored.some((one) => one.key === key))
    .map(({ key, value }) => [key, new Secret(value)] as const);
  if (location === undefined || given.length === 0) return undefined;
  values.jaasFile = expand(location, Object.fromEntries(given)) ?? location;
  let text = location;
  try {
    text += readFile(values.jaasFile) ?? '';
  } catch {
    // A server reports this when it reads its users. Other commands do not need the file.
  }
  const used = given.filter(([key]) => text.includes(`\${${key}}`));
  ignored.splice(0, Infinity, ...ignored.filter((one) => !used.some(([key]) => key === one.key)));
  return used.length === 0 ? undefined : Object.fromEntries(used);
}
