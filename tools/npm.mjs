// On Windows, `npm` is a batch file, which Node cannot spawn. Its script runs with Node instead.

import { dirname, join } from 'node:path';

/** The program and arguments that run npm. @param {string[]} args @returns {[string, string[]]} */
export function npmCommand(args) {
  if (process.platform !== 'win32') return ['npm', args];
  // Yarn and pnpm set this variable to their own script.
  const caller = process.env['npm_execpath'] ?? '';
  const bundled = join(dirname(process.execPath), 'node_modules', 'npm', 'bin', 'npm-cli.js');
  return [process.execPath, [caller.endsWith('npm-cli.js') ? caller : bundled, ...args]];
}
