// Every operation, four-letter word and admin command in its most expensive forms.

import { wordNames } from '@corral/member';
import { opcodes } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { isFull } from '../../harness/tier.ts';
import { Campaign } from './campaign.ts';
import { command, operations, word } from './forms.ts';
import { keeperForms } from './keeper-forms.ts';

const formsOf = (names: readonly string[], forms = operations) =>
  names.flatMap((name) => forms[name].map((form) => [name, form.what, form] as const));

test('every operation has a form', () => {
  expect(Object.keys(opcodes).filter((name) => !(operations[name]?.length > 0) && !(name in keeperForms))).toEqual([]);
});

describe('a standalone server', () => {
  const campaign = new Campaign(1);
  const names = isFull ? Object.keys(operations) : ['delete', 'getChildren', 'setWatches2'];
  test.each(formsOf(names))('%s: %s', (_name, _what, form) => campaign.run(form));
  test.each(isFull ? [...wordNames] : ['stat'])('the word %s', (name) => campaign.run(word(name)));

  test('admin commands', async () => {
    const page = await (await fetch(`http://127.0.0.1:${campaign.server.adminPort}/commands`)).text();
    const commands = [...page.matchAll(/href="\.\/commands\/([a-z_]+)"/g)].map(([, name]) => name);
    expect(commands).toContain('stats');
    for (const name of isFull ? commands : ['stats']) await campaign.run(command(name));
  });
});

describe.each(isFull ? [1] : [])("a server with Keeper's extensions", (servers) => {
  const campaign = new Campaign(servers, { 'keeper.extensions': true });
  test.each(formsOf(Object.keys(keeperForms), keeperForms))('%s: %s', (_name, _what, form) => campaign.run(form));
});

describe.each(isFull ? [3] : [])('an ensemble of %d', (servers) => {
  const campaign = new Campaign(servers);
  const names = process.env.LIMITS_ENSEMBLE_OPERATIONS?.split(',') ?? ['create', 'setACL', 'multi', 'closeSession'];
  test.each(formsOf(names))('%s: %s', (_name, _what, form) => campaign.run(form));
});
