// The API of the published packages as api-extractor sees it: one report for each entry, kept in docs/reference/reports, so
// that a review shows every change of a signature. `npm run docs` writes them. With --check it writes nothing, and fails when
// a report is out of date. In client, recipes and testing it also fails when an export has no docstring, and when a signature
// uses a type that is not exported.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { argv } from 'node:process';
import { CompilerState, Extractor, ExtractorConfig } from '@microsoft/api-extractor';
import { published, root, workspaceManifest } from './release/packages.mjs';

const reportFolder = join(root, 'docs', 'reference', 'reports');
/** The packages that have a page in the reference. */
const documented = ['client', 'recipes', 'testing'];
const isCheck = argv.includes('--check');

/**
 * The extractor configuration for one entry point.
 * @param {string} name
 * @param {string} entry
 * @param {string} types
 * @param {string} reportTempFolder
 */
function configOf(name, entry, types, reportTempFolder) {
  const projectFolder = join(root, 'packages', name);
  return ExtractorConfig.prepare({
    configObjectFullPath: undefined,
    packageJsonFullPath: join(projectFolder, 'package.json'),
    configObject: {
      projectFolder,
      mainEntryPointFilePath: join(projectFolder, types),
      compiler: { tsconfigFilePath: join(projectFolder, 'tsconfig.json') },
      apiReport: { enabled: true, reportFolder, reportTempFolder, reportFileName: name + entry.replace('./', '-') },
      docModel: { enabled: false },
      dtsRollup: { enabled: false },
    },
  });
}

/** @typedef {import('@microsoft/api-extractor').ExtractorMessage} Message */

/**
 * Overrides inherit their docstring, and the platform defines `[Symbol.…]` members.
 * @param {Message} message
 */
const documentsItself = ({ sourceFilePath = '', sourceFileLine = 1 }) =>
  /^ *(override|declare|async \[Symbol|\[Symbol)/.test(
    readFileSync(sourceFilePath, 'utf8').split('\n')[sourceFileLine - 1],
  );

const problems = new Set();
/** @param {Message} message @param {Set<string>} exported */
function note(message, exported) {
  const { messageId, sourceFilePath, sourceFileLine, text } = message;
  if (messageId !== 'ae-undocumented' && messageId !== 'ae-forgotten-export') return;
  if (messageId === 'ae-undocumented' && documentsItself(message)) return;
  // Secondary entries may use the types of the main one.
  if (messageId === 'ae-forgotten-export' && exported.has(/"(\w+)"/.exec(text)?.[1] ?? '')) return;
  problems.add(`${relative(root, sourceFilePath ?? '')}:${sourceFileLine}: ${text}`);
}

/**
 * Names that a report exports.
 * @param {string} report
 */
const exportsOf = (report) =>
  new Set(
    [...readFileSync(report, 'utf8').matchAll(/^export .*?(?:class|function|interface|type|const) (\w+)/gm)].map(
      ([, name]) => name,
    ),
  );

const temporary = mkdtempSync(join(tmpdir(), 'corral-api-'));
for (const { name, entries } of published.filter((row) => row.entries.length > 0)) {
  const { exports } = workspaceManifest(name);
  // The main entry of the client has everything that `core` has.
  const configs = entries
    .filter((entry) => entry !== './core')
    .map((entry) => configOf(name, entry === '.' ? '' : entry, exports[entry].types, temporary));
  const compilerState = CompilerState.create(configs[0], {
    additionalEntryPoints: configs.map((config) => config.mainEntryPointFilePath),
  });
  /** @type {Set<string>} */
  let exported = new Set();
  for (const config of configs) {
    const { apiReportChanged } = Extractor.invoke(config, {
      compilerState,
      localBuild: !isCheck,
      messageCallback: (message) => {
        message.handled = true;
        if (documented.includes(name)) note(message, exported);
      },
    });
    const report = relative(root, join(config.reportFolder, config.reportConfigs[0].fileName));
    if (apiReportChanged && isCheck)
      problems.add(`${report} is out of date: run \`npm run docs\` and review the change`);
    if (config === configs[0]) exported = exportsOf(join(config.reportTempFolder, config.reportConfigs[0].fileName));
  }
}
rmSync(temporary, { recursive: true });
for (const problem of problems) console.error(problem);
process.exitCode = problems.size === 0 ? 0 : 1;
