// A vitest reporter that records the result and the time of each file as it ends, and prints the closing line.

import { noResult, summaryOf, writeResult } from './results.mjs';

/** @import { TestCase, TestModule, TestSpecification, TestSuite, Vitest } from 'vitest/node' */

export default class PartReporter {
  /** @type {Map<string, import('./results.mjs').Result & { files: number }>} */
  #parts = new Map();
  /** @type {Vitest | undefined} */
  #vitest;

  /** @param {Vitest} vitest */
  onInit(vitest) {
    this.#vitest = vitest;
  }

  /** @param {readonly TestSpecification[]} files */
  onTestRunStart(files) {
    for (const { project } of files) {
      const count = (this.#parts.get(project.name)?.files ?? 0) + 1;
      this.#parts.set(project.name, { ...noResult(), files: count });
    }
  }

  /** A failure is shown and recorded at once, because the run may be stopped before its end. @param {TestCase} test */
  onTestCaseResult(test) {
    const { state, errors = [] } = test.result();
    if (state === 'failed') this.#fail(test.module, test.fullName, errors[0]);
    if (state === 'failed' && process.env.TEST_RESULTS)
      for (const { stack, message, diff = '' } of errors) console.log(`${test.fullName}: ${stack ?? message}\n${diff}`);
    this.#recordUnhandledErrors();
  }

  /** @param {TestSuite} suite */
  onTestSuiteResult(suite) {
    for (const error of suite.errors()) this.#fail(suite.module, 'set-up', error);
  }

  /** @param {TestModule} file */
  onTestModuleEnd(file) {
    const part = this.#parts.get(file.project.name);
    if (part === undefined) return;
    for (const suite of [file, ...file.children.allSuites()])
      for (const error of suite.errors()) this.#fail(file, 'set-up', error);
    for (const test of file.children.allTests()) {
      const { state, errors } = test.result();
      if (state === 'passed' || state === 'skipped') part[state] += 1;
      else this.#fail(file, test.fullName, errors?.[0]);
    }
    const { setupDuration, collectDuration, duration } = file.diagnostic();
    const { cpuSeconds } = /** @type {{ cpuSeconds?: number }} */ (file.meta());
    const seconds = (setupDuration + collectDuration + duration) / 1000;
    part.times.push({ name: file.relativeModuleId, seconds, cpuSeconds });
    this.#recordUnhandledErrors();
    part.hasEnded = part.times.length === part.files;
    record(file.project.name, part);
  }

  /** @param {readonly TestModule[]} files */
  onTestRunEnd(files) {
    this.#recordUnhandledErrors();
    const noMatch = { ...noResult(), failures: ['no test file matches (a *.full.test.ts needs TIER=full)'] };
    console.log(summaryOf(files.length === 0 ? [noMatch] : [...this.#parts.values()]));
  }

  /** Vitest reports these only at its end, which an interrupted run does not reach. */
  #recordUnhandledErrors() {
    const state = this.#vitest?.state;
    for (const error of state?.getUnhandledErrors() ?? []) {
      const { message, VITEST_TEST_PATH: path } = /** @type {Error & { VITEST_TEST_PATH?: string }} */ (error);
      const owner = state?.getTestModules().find(({ moduleId }) => moduleId === path)?.project.name;
      for (const name of owner === undefined ? this.#parts.keys() : [owner])
        this.#add(name, `${name}: unhandled error: ${message}`);
    }
  }

  /** @param {TestModule} file @param {string} where @param {{ message: string }} [error] */
  #fail(file, where, error) {
    this.#add(file.project.name, `${file.relativeModuleId}: ${where}: ${error?.message.split('\n')[0]}`);
  }

  /** @param {string} name @param {string} failure */
  #add(name, failure) {
    const part = this.#parts.get(name);
    if (part === undefined || part.failures.includes(failure)) return;
    part.failures.push(failure);
    record(name, part);
  }
}

/** @param {string} part @param {import('./results.mjs').Result} result */
function record(part, result) {
  if (process.env.TEST_RESULTS) writeResult(process.env.TEST_RESULTS, part, result);
}
