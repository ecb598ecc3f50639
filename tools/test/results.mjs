// The result of each part of a run. The files let `.ci/run` add up several processes, and resume.

import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * @typedef {object} Time
 * @property {string} name A test file, or a part that is a command.
 * @property {number} seconds
 * @property {number | undefined} [cpuSeconds]
 *
 * @typedef {object} Result
 * @property {number} passed
 * @property {number} skipped
 * @property {string[]} failures
 * @property {Time[]} times
 * @property {boolean} hasEnded All files of the part have run.
 */

/** @returns {Result} */
export const noResult = () => ({ passed: 0, skipped: 0, failures: [], times: [], hasEnded: false });

/** @param {Result} result */
export const hasPassed = (result) => result.hasEnded && result.failures.length === 0;

/** @param {string} dir @param {string} part @param {Result} result */
export function writeResult(dir, part, result) {
  mkdirSync(dir, { recursive: true });
  // A time limit may stop the writer at any moment.
  writeFileSync(join(dir, `${part}.tmp`), JSON.stringify(result));
  renameSync(join(dir, `${part}.tmp`), join(dir, part));
}

/** @param {string} dir @param {string} part @returns {Result} */
export function readResult(dir, part) {
  const file = join(dir, part);
  return { ...noResult(), ...(existsSync(file) && JSON.parse(readFileSync(file, 'utf8'))) };
}

export const timesHeader = 'elapsed s    CPU s';

/** The columns below `timesHeader`, for the sum of these times. @param {Time[]} times */
export function columnsOf(times) {
  /** @param {'seconds' | 'cpuSeconds'} key */
  const column = (key) => {
    const known = times.flatMap((time) => time[key] ?? []);
    return known.length === 0 ? '-' : known.reduce((sum, value) => sum + value).toFixed(0);
  };
  return column('seconds').padStart(9) + column('cpuSeconds').padStart(9);
}

/** @param {Result[]} results */
export function slowestOf(results) {
  const times = results.flatMap((result) => result.times).sort((a, b) => b.seconds - a.seconds);
  const rows = times.slice(0, 20).map((time) => `${columnsOf([time])}  ${time.name}`);
  return [`${timesHeader}  slowest files`, ...rows].join('\n');
}

/** The failures, and the closing line. @param {Result[]} results */
export function summaryOf(results) {
  /** @param {'passed' | 'skipped'} key */
  const sum = (key) => results.reduce((total, result) => total + result[key], 0);
  const failures = results.flatMap((result) => result.failures).map((text) => `FAILED ${text}\n`);
  const skipped = sum('skipped') > 0 ? `, ${sum('skipped')} skipped` : '';
  return `${failures.join('')}${sum('passed')} passed, ${failures.length} failed${skipped}`;
}
