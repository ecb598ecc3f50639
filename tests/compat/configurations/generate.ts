// Draws configurations from the variations, and writes each in one of the ways that Java reads alike.

import type { Random } from '../../harness/random.ts';
import { bases, oddValues, tuningKeys, variations } from './variations.ts';
import type { Variation } from './variations.ts';

export interface Configuration extends Variation {
  readonly servers: number;
  readonly cfg: string;
  readonly properties: readonly string[];
}

const keyOf = (line: string): string => line.replace(/^!|=.*/g, '');
const keysOf = (text: string): string[] => text.split(' & ').map(keyOf);

/** The settings groups that a variation touches. Two variations of one group may combine into an unusable configuration. */
const topicsOf = (text: string): string[] =>
  keysOf(text).map((key) => {
    if (/^(server\.|group|weight|standalone|init|clientPort|sslQ|portU|quorum|peerT|ssl\.quorum|observer)/.test(key))
      return 'members';
    if (/^ssl\.(trust|clientAuth|crl|ocsp)|auth|sasl/i.test(key)) return 'clients';
    return key.split('.')[0];
  });

function mixture(random: Random): Variation {
  const harmless = variations.filter(({ expected }) => expected === 'same');
  const { base, text: first } = random.pick(harmless);
  const others = harmless.filter((other) => other.base === base);
  let text = first;
  for (let tries = 0; tries < 4; tries++) {
    const added = random.pick(others).text;
    if (!topicsOf(text).some((topic) => topicsOf(added).includes(topic))) text += ` & ${added}`;
  }
  return { base, text, expected: 'any' };
}

function oddTuning(random: Random): Variation {
  const lines = Array.from({ length: 8 }, () => `${random.pick(tuningKeys)}=${random.pick(oddValues)}`);
  return { base: 'plain', text: lines.join(' & '), expected: 'any' };
}

export const drawn = (random: Random): Variation => (random.chance(0.5) ? mixture : oddTuning)(random);

export function written(variation: Variation, random: Random): Configuration {
  let lines: string[] = [];
  for (const line of `${bases[variation.base]} & ${variation.text}`.split(' & '))
    lines = line.startsWith('!') ? lines.filter((kept) => keyOf(kept) !== keyOf(line)) : [...lines, line];
  const movable = /^(ssl\.|admin\.|enforce|authProvider|Digest|s(nap|kip|uper|ession))/;
  const moved = new Set(lines.map(keyOf).filter((key) => movable.test(key) && random.chance(0.3)));
  // JVMFLAGS cannot hold a space.
  for (const line of lines) if (line.includes(' ')) moved.delete(keyOf(line));
  lines = lines.map((line) => (moved.has(keyOf(line)) ? `-Dzookeeper.${line}` : line));
  const spelled = (line: string): string =>
    random.pick(['', '', '  ', '# café\n', '! note \\\n']) +
    line.replace('=', random.pick(['=', '=', ' = ', ': ', '\t=', '=\\\n  '])) +
    // ZooKeeper trims every value but those of the member list.
    random.pick(['\n', '\n', /^(server\.|group|weight|version)/.test(line) ? '\n' : ' \n', '\n\n']);
  const cfg = lines
    .filter((line) => !line.startsWith('-D'))
    .map(spelled)
    .join('');
  return {
    ...variation,
    servers: bases[variation.base].includes('server.2') ? 2 : 1,
    cfg: cfg.replaceAll('\n', random.pick(['\n', '\n', '\r\n'])),
    properties: lines.filter((line) => line.startsWith('-D')),
  };
}
