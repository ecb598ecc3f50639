import { execFileSync } from 'node:child_process';
import { shellQuote } from '@corral/text';
import { expect, it } from 'vitest';
import { oneLine, sanitize } from './terminal.ts';

it.skipIf(process.platform === 'win32')('a shell reads back every quoted word, as a terminal shows it', () => {
  const words = ['', '/a$B', '/Q3 report', '/x$(echo y)', "/it's", '/a\\b', '~', '/*', '/中', '/a\u202eb', 'a\nb'];
  const shown = sanitize(oneLine(words.map(shellQuote).join(' ')));
  expect(execFileSync('bash', ['-c', `printf '%s|' ${shown}`], { encoding: 'utf8' })).toBe(`${words.join('|')}|`);
});
