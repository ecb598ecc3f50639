// Encodes a scenario in a URL: `scenario=boot+A+B+C;settle;kill+C`. It stays readable, for use in bug reports.

import { ScenarioError } from '../scenario/script.ts';

/** Encodes statements as a `scenario=...` parameter for a URL's query or fragment. */
export function linkOf(statements: readonly string[]): string {
  const encoded = encodeURIComponent(statements.join(';')).replace(/'/g, '%27');
  return `scenario=${encoded.replace(/%20/g, '+').replace(/%(3B|40|2F)/g, decodeURIComponent)}`;
}

/**
 * The scenario in a URL, one statement per line; undefined when it has none.
 *
 * @throws ScenarioError when its escapes are broken
 */
export function scenarioIn(url: string): string | undefined {
  const encoded = /(?:^|[?#&])scenario=([^&#]*)/.exec(url)?.[1];
  if (encoded === undefined) return undefined;
  try {
    return decodeURIComponent(encoded.replace(/\+/g, ' ')).replace(/;/g, '\n');
  } catch {
    throw new ScenarioError(
      0,
      'the link is damaged: a % is not followed by a character code; copy the whole link again',
    );
  }
}
