// The settings of the audit log, seen in its files.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { FlatSettings } from '@corral/config';
import { newDir, started } from '../security/fixtures.ts';
import { proof } from './proof.ts';
import type { Proofs } from './proof.ts';

/** Three writes, whose lines have more than 1024 bytes each. */
const after = (look: (dir: string) => unknown) => async (settings: FlatSettings) => {
  const dir = newDir();
  const file = join(dir, String(settings['audit.file'] ?? 'a'));
  await using server = await started({ 'audit.enable': true, ...settings, 'audit.file': file });
  const client = await server.client();
  for (const letter of 'xyz') await client.create(`/${letter.repeat(1000)}`, '');
  return look(dir);
};

const files = after((dir) => readdirSync(dir).join());

export const auditProofs: Proofs = {
  auditEnabled: proof({ true: 'a', false: '' }, files),
  auditFile: proof({ a: 'a', b: 'b' }, files),
  auditFormat: proof(
    { apache: false, json: true },
    after((dir) => readFileSync(join(dir, 'a'), 'utf8').startsWith('{')),
  ),
  auditFileBytesMax: proof({ 1024: 'a,a.1,a.2', 100000: 'a' }, files),
  auditFilesKept: proof({ 1: 'a,a.1', 2: 'a,a.1,a.2' }, files, { 'audit.fileBytesMax': 1024 }),
};
