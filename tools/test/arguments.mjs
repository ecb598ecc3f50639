// The command line of `.ci/run`.

import { parseArgs } from 'node:util';
import { commands, parts, partsOf } from '../../tests/tiers.mjs';

const tiers = commands.full.tiers;

const usage = `usage: .ci/run [release|platforms|soak|full] [--resume] [--list] [--exact] [--minutes N] [PART...]
  (nothing)    may this change land?
  release      may this commit be published?
  platforms    do guests, Wine, Kubernetes and the package managers work?
  soak         what do a fresh seed and long runs find?
  full         every part, as the soak would run it
  --resume     skips the parts that have passed with their present files; the others keep their seed
  --list       prints the parts as JSON
  --exact      PART does not select the parts named PART-*
  --minutes N  repeats the soak with fresh seeds, until a round fails or N minutes are over
${tiers.map((tier) => `parts of ${tier}: ${partsOf(tier).sort().join(' ')}`).join('\n')}
Most parts need root on Debian; see tests/README.md.`;

/** Exits after --help, --list or a mistake. @param {string[]} args */
export function readArguments(args) {
  const { values, positionals: named } = parse(args);
  if (values.help) answer(usage);
  // `platforms` is a command and a part, so only one word counts as the command.
  const word = ['full', 'release', 'soak', 'platforms'].find((one) => named.includes(one));
  if (word !== undefined) named.splice(named.indexOf(word), 1);
  const command = word ?? 'ci';
  const unknown = named.find((name) => !Object.hasOwn(parts, name));
  if (unknown !== undefined) refuse(`there is no part named ${unknown}`);

  const minutes = values.minutes === undefined ? undefined : minutesOf('--minutes', values.minutes);
  if (minutes !== undefined && command !== 'soak') refuse('only the soak takes --minutes: the others must run whole');
  const partMinutes = minutesOf('PART_MINUTES', process.env.PART_MINUTES ?? (command === 'release' ? '160' : '80'));

  const implied = partsOf(...commands[command].tiers).filter(
    (name) => named.length === 0 || (!values.exact && named.some((one) => name.startsWith(`${one}-`))),
  );
  const chosen = Object.keys(parts).filter((name) => named.includes(name) || implied.includes(name));
  if (values.list) answer(JSON.stringify(chosen));
  return { command, chosen, minutes, partMinutes, resumes: values.resume === true };
}

/** @param {string[]} args */
function parse(args) {
  const flag = /** @type {const} */ ({ type: 'boolean' });
  try {
    return parseArgs({
      args,
      options: { help: flag, resume: flag, list: flag, exact: flag, minutes: { type: 'string' } },
      allowPositionals: true,
    });
  } catch (error) {
    return refuse(/** @type {Error} */ (error).message);
  }
}

/** @param {string} name @param {string} text */
function minutesOf(name, text) {
  if (!(Number(text) > 0)) refuse(`${name} is "${text}": expected a positive number`);
  return Number(text);
}

/** @param {string} text @returns {never} */
function answer(text) {
  console.log(text);
  process.exit(0);
}

/** @param {string} reason @returns {never} */
export function refuse(reason) {
  console.error(`${reason}\n${usage}`);
  process.exit(2);
}
