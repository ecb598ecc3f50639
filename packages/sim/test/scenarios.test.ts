// Runs every scenario in ../scenarios and compares what happened with the transcript beside it.

import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { runScenario } from '@corral/sim';
import { isFull } from '../../../tests/harness/tier.ts';

const directory = new URL('../scenarios/', import.meta.url);
const names = readdirSync(directory)
  .filter((file) => file.endsWith('.scenario'))
  .map((file) => file.slice(0, -'.scenario'.length))
  .sort();

const read = (file: string): string => readFileSync(new URL(file, directory), 'utf8');

/** These repeat a long script for each of many points of interruption. */
const long = /^(A03|A16|A21-interrupted-replacement|A26|A31-interrupted|A51-proposed-twice|power-fails)/;

test.each(names.filter((name) => isFull || !long.test(name)))('%s passes and matches its transcript', async (name) => {
  const { failure, transcript } = runScenario(read(`${name}.scenario`));
  expect(failure).toBeUndefined();
  await expect(transcript).toMatchFileSnapshot(`../scenarios/${name}.transcript`);
});
