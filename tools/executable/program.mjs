// Option parsing, help and one-line errors for the release build scripts.

import { parseArgs } from 'node:util';

/**
 * Runs `work` with the options of the command line. All of them take a value, and `defaults` names them.
 * @template {Record<string, string>} Options
 * @param {string} help @param {Options} defaults @param {(options: Options) => unknown} work
 */
export async function program(help, defaults, work) {
  try {
    const options = Object.fromEntries(
      Object.keys(defaults).map((name) => [name, { type: /** @type {const} */ ('string') }]),
    );
    const { values } = parseArgs({ options: { ...options, help: { type: 'boolean' } } });
    if (values.help === true) console.log(help);
    else await work({ ...defaults, ...values });
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n--help lists the options.`);
    process.exitCode = 1;
  }
}
