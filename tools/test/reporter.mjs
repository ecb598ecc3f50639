// A vitest reporter that records the result and the time of each file as it ends, and prints the closing line.

import { noResult, summaryOf, writeResult } from './results.mjs';

/** @import { TestCase, TestModule, TestSpecification } from 'vitest/node' */

export default class PartReporter {
  /** @type {Map<string, import('./results.mjs').Result & { files: number }>} */
  #parts = new Map();

  /** @param {readonly TestSpecification[]} files */
  onTestRunStart(files) {
    for (const { project } of files) {
      const count = (this.#parts.get(project.name)?.files ?? 0) + 1;
      this.#parts.set(project.name, { ...noResult(), files: count });
    }
  }

  /** A failure is recorded at once, because the soak's time may be over before the file ends. @param {TestCase} test */
  onTestCaseResult(test) {
    const { state, errors } = test.result();
    if (state !== 'failed') return;
    this.#fail(test.module, test.fullName, errors[0]);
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
    part.hasEnded = part.times.length === part.files;
    record(file.project.name, part);
  }

  /** @param {readonly TestModule[]} files @param {readonly { message: string, VITEST_TEST_PATH?: string }[]} errors */
  onTestRunEnd(files, errors) {
    for (const { message, VITEST_TEST_PATH: path } of errors) {
      const owner = files.find(({ moduleId }) => moduleId === path)?.project.name;
      for (const [name, part] of this.#parts) {
        if (name !== (owner ?? name)) continue;
        part.failures.push(`${name}: unhandled error: ${message}`);
        record(name, part);
      }
    }
    const noMatch = { ...noResult(), failures: ['no test file matches'] };
    console.log(summaryOf(files.length === 0 ? [noMatch] : [...this.#parts.values()]));
  }

  /** @param {TestModule} file @param {string} where @param {{ message: string }} [error] */
  #fail(file, where, error) {
    const part = this.#parts.get(file.project.name);
    const text = `${file.relativeModuleId}: ${where}: ${error?.message.split('\n')[0]}`;
    if (part === undefined || part.failures.includes(text)) return;
    part.failures.push(text);
    record(file.project.name, part);
  }
}

/** @param {string} part @param {import('./results.mjs').Result} result */
function record(part, result) {
  if (process.env.TEST_RESULTS) writeResult(process.env.TEST_RESULTS, part, result);
}
