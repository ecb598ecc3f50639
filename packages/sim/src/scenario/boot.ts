// Parses `boot` and `cluster`, the first statement of a scenario.

import { parseKnobs } from '../knobs/knobs.ts';
import type { Knobs } from '../knobs/knobs.ts';
import type { MemberSettings } from '../machine/member-machine.ts';
import { ScenarioError } from './script.ts';

export interface Boot {
  readonly knobs: Knobs;
  readonly settings: MemberSettings;
  readonly seed: number;
  readonly isStarted: boolean;
}

const bootUsage =
  'boot A B C [observers D] [joiners E] [with seed=1 tickMs=200 counterMax=8 readOnly=1 ...]; "cluster" starts no server';

/** Reads `boot ...` and `cluster ...`; undefined for any other statement. */
export function readBoot(text: string, line: number, base: Knobs): Boot | undefined {
  if (!/^(boot|cluster)\b/.test(text)) return undefined;
  const match =
    /^(boot|cluster) ((?:[A-I] ?)+)(?: ?observers ((?:[A-I] ?)+))?(?: ?joiners ((?:[A-I] ?)+))?(?: ?with (.+))?$/.exec(
      text,
    );
  if (match === null) throw new ScenarioError(line, `"${text}" is not a valid boot statement: write ${bootUsage}`);
  const [, verb, voterNames, observerNames = '', joinerNames = '', settingsText = ''] = match;
  const voters = voterNames.replace(/ /g, '');
  const observers = observerNames.replace(/ /g, '');
  const joiners = joinerNames.replace(/ /g, '');
  const all = voters + observers + joiners;
  if (!'ABCDEFGHI'.startsWith(all))
    throw new ScenarioError(
      line,
      `"${text}": servers are named A, B, C, ... in this order, observers after voters, joiners last`,
    );
  const { knobs, settings, seed } = readSettings(settingsText, line, base);
  if (knobs.apache >= 2 ** all.length)
    throw new ScenarioError(
      line,
      `apache=${knobs.apache} names a server that is not booted (bit mask: 1 is A, 2 is B, 4 is C)`,
    );
  if (knobs.apache > 0 && (joiners !== '' || settings.reconfigEnabled === true))
    throw new ScenarioError(line, 'simulated Apache members cannot be reconfigured; leave out joiners and reconfig=1');
  return {
    knobs: { ...knobs, voters: voters.length, observers: observers.length, joiners: joiners.length },
    settings: joiners === '' ? settings : { reconfigEnabled: true, ...settings },
    seed,
    isStarted: verb === 'boot',
  };
}

function readSettings(text: string, line: number, base: Knobs): Pick<Boot, 'knobs' | 'settings' | 'seed'> {
  let seed = 1;
  let settings: MemberSettings = {};
  const others: string[] = [];
  for (const word of text.split(' ').filter((part) => part !== '')) {
    const [name, value] = word.split('=');
    if (!/^\d+$/.test(value ?? ''))
      throw new ScenarioError(line, `"${word}": a setting must have the form NAME=NUMBER`);
    if (name === 'seed') seed = Number(value);
    else if (name === 'readOnly') settings = { ...settings, readOnlyEnabled: value === '1' };
    else if (name === 'reconfig') settings = { ...settings, reconfigEnabled: value === '1' };
    else if (name === 'forceSnapshotSync') settings = { ...settings, forceSnapshotSync: value === '1' };
    else if (Object.hasOwn(base, name)) others.push(word);
    else {
      const known = ['seed', 'readOnly', 'reconfig', 'forceSnapshotSync', ...Object.keys(base)].join(', ');
      throw new ScenarioError(line, `there is no setting ${name}; there are ${known}`);
    }
  }
  return { knobs: parseKnobs(others.join(','), base), settings, seed };
}
