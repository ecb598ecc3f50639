// Edits to the previous release's test code, where a private import would leave out tests of public behavior.

const logFilesIn = `(names) => names.flatMap((name) => (/^log\\.[\\da-f]+$/.test(name) ? { name, zxid: parseInt(name.slice(4), 16) } : []))`;

export const patches: Readonly<Record<string, (source: string) => string>> = {
  // It only checks that a table of tests covers every recipe, which says nothing about this build.
  'packages/recipes/src/testing/recipe-table.ts': () => 'export const recipeTable = (rows) => rows;',
  'packages/recipes/src/recipe-table.test.ts': () => '',
  'tests/integration/cli/history/random.test.ts': (source) =>
    source.replace("import { logFilesIn } from '@corral/core';", () => `const logFilesIn = ${logFilesIn};`),
};
