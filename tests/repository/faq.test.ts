// Users find an answer in the FAQ by searching for their message, so each heading must quote one that the product has.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { foreignMessages, messagesOf } from '../harness/faq.ts';
import { asset } from '../harness/places.ts';
import { serverPackages } from '../tiers.mjs';

/** A package's source without tests and comments, either of which could repeat a message that is gone. */
function codeOf(name: string): string {
  const folder = asset('packages', name, 'src');
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const sources = files.filter((file) => /(?<!\.test)\.ts$/.test(file));
  const text = sources.map((file) => readFileSync(join(folder, file), 'utf8')).join('\n');
  return text.replaceAll(/^ *(\/\/|\/?\*).*/gm, '');
}

// tests/compat/clients/faq.full.test.ts checks the foreign ones.
it('every message of Corral in the FAQ is in the source', () => {
  const code = ['protocol', 'core', ...serverPackages, 'client'].map(codeOf).join('\n');
  const messages = messagesOf('faq.md').filter((message) => !foreignMessages.includes(message));
  expect(messages).not.toEqual([]);
  expect(messages.filter((message) => !code.includes(message))).toEqual([]);
});

it('the Chinese FAQ has the same messages', () => {
  expect(messagesOf('faq.zh-CN.md')).toEqual(messagesOf('faq.md'));
});
