// Scenario commands for the lock and the work queue. They do not wait: the client continues on replies and watch events.

import { RecipeClient, prefixOf, recipePaths } from '../clients/recipe-client.ts';
import type { RecipeState } from '../clients/recipe-client.ts';
import { exactly } from './command.ts';
import type { Command, Words } from './command.ts';
import { wanted } from './expect.ts';
import { Unmet } from './stage.ts';
import type { Stage } from './stage.ts';

const word = '[a-z][a-z0-9]*';
const free: readonly RecipeState[] = ['idle', 'expired', 'failed'];

/** Defines the scenario command `VERB by CLIENT`. The client must be in a state in `from`, and `parents` must exist. */
function command(
  verb: Parameters<RecipeClient['begin']>[0],
  description: string,
  from: readonly RecipeState[],
  parents: readonly string[] = [],
): Command {
  const act = (stage: Stage, { name }: Words): void => {
    const client = stage.client(name);
    if (client.isStopped || !client.isConnected) throw new Unmet(`${name} is not connected`);
    const state = stage.recipes.get(client)?.state ?? 'idle';
    if (!from.includes(state)) throw new Unmet(`${name} is ${state}, but "${verb}" needs a client that is ${from[0]}`);
    const missing = parents.find((path) => stage.zxidsOf(path, undefined).length === 0);
    if (missing !== undefined) throw new Unmet(`there is no node ${missing}: write "create ${missing}" first`);
    if (!stage.recipes.has(client)) stage.recipes.set(client, new RecipeClient(name!, client));
    stage.recipes.get(client)!.begin(verb);
  };
  return { usage: `${verb} by s: ${description}`, pattern: exactly(`${verb} by (?<name>${word})`), act };
}

const recipeOf = (stage: Stage, { name }: Words): RecipeClient | undefined => stage.recipes.get(stage.client(name));

export const recipeCommands: readonly Command[] = [
  command('acquire', 'joins the queue of the lock /locks', free, [recipePaths.locks]),
  command('unlock', 'releases the lock /locks', ['holding']),
  command('take', 'claims the oldest free item of /items in /taken', free, [recipePaths.items, recipePaths.taken]),
  command('ack', 'deletes the claimed item and its claim', ['working']),
  wanted(
    'expect client s idle|holding|expired|waiting [for t]|working [on a]: checks its state in the lock or the queue',
    `client (?<name>${word}) (?<state>idle|holding|expired|waiting( for (?<other>${word}))?|working( on (?<item>${word}))?)`,
    (stage, words) => {
      const { state = 'idle', watched = '', node = '' } = recipeOf(stage, words) ?? {};
      const { other = prefixOf(watched), item = prefixOf(node) } = words;
      return words.state!.startsWith(state) && other === prefixOf(watched) && item === prefixOf(node);
    },
  ),
  wanted(
    'expect client s notified 2 times: counts its watch events',
    `client (?<name>${word}) notified (?<count>[0-9]+) times?`,
    (stage, words) => (recipeOf(stage, words)?.events ?? 0) === Number(words.count),
  ),
];
