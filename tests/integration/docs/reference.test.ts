// The pages in docs/reference match the tables that they are generated from.

import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import * as httpApi from '@corral/api';
import { errorTable, ops } from '@corral/protocol';
import { cliReference } from '../../../packages/cli/src/reference.ts';
import * as chinese from '../../../packages/console/src/strings/reference.ts';
import { adminReference, metricsReference, settingsTables } from '../../../packages/server/src/reference.ts';

interface Generator {
  readonly referencePages: (tables: Record<string, unknown>) => Record<string, string>;
}

const script = new URL('../../../tools/reference.mjs', import.meta.url);
const { referencePages } = (await import(script.href)) as Generator;
const cliText = await cliReference();
const pages = referencePages({
  ops,
  errorTable,
  settingsTables,
  metricsReference,
  adminReference,
  cliText,
  httpApi,
  chinese,
});

describe('the generated reference', () => {
  it.each(Object.entries(pages))('%s is current; `npm run docs` writes it', async (name, text) => {
    expect(await readFile(new URL(`../../../docs/reference/${name}`, import.meta.url), 'utf8')).toBe(text);
  });
  it.each(['settings.md', 'settings.zh-CN.md'])('%s spells out settings, and hides no text as markup', (name) => {
    expect(pages[name]).toContain('`snapCount`<br>`-Dzookeeper.snapCount`');
    expect(pages[name]).toContain(String.raw`user:\<digest>`);
    expect(pages[name]).not.toContain('undefined');
  });
  it('names every operation and every error', () => {
    for (const name of Object.keys(ops)) expect(pages['operations.md']).toContain(`\`${name}\``);
    for (const name of Object.keys(errorTable)) expect(pages['errors.md']).toContain(`\`${name}\``);
  });
});
