// Text that users supply goes through the decoder in packages/text. Node's own would garble it silently.

import { readFileSync, readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { serverPackages } from '../tiers.mjs';

const packages = new URL('../../packages/', import.meta.url);

/** Reads that are not passed straight to the decoder, and why. */
const exceptions: Record<string, readonly string[]> = {
  'cli/src/commands/backup/store.ts': ['objects of a backup'],
  'cli/src/commands/data/edit.ts': ['the data of a node'],
  'cli/src/main.ts': ['implements Context.readFile'],
  'cli/src/commands/server/background.ts': ['our log', 'our pid file'],
  'cli/src/commands/zkcli/repl.ts': ['our history'],
  'cli/src/installation/inspect.ts': ['the tables of users and groups'],
  'cli/src/installation/java-security.ts': ['a file of the JDK, which is Latin-1'],
  'cli/src/installation/start-files.ts': ['looks for the bytes that bash misreads'],
  'cli/src/lib/values.ts': ['the data of a node', 'decoded on the next line'],
  'admin/src/api/web/ui.ts': ['files of the console'],
  'config/src/java-paths.ts': ['reads the bytes as Java does, to compare the two readings'],
  'config/src/load.ts': ['decoded on the next line'],
  'platform/src/os/memory.ts': ['files of the kernel'],
  'security/src/watched-files.ts': ['key stores may be binary; text is decoded below'],
  'storage/src/label-files.ts': ['our own files'],
  'storage/src/last-restore.ts': ['our own file'],
  'storage/src/log-index-file.ts': ['our own file'],
  'storage/src/retention-file.ts': ['our own file'],
  'storage/src/takeover.ts': ['our own file', 'the same, blocking'],
};

function rawReads(source: string): number {
  // Elsewhere, a bare readFile is a parameter that returns decoded text.
  const hasOwn = /\breadFile\b[^;]*('node:fs|snapshot-disk)|('node:fs|snapshot-disk)[^;]*\.readFile\(/.test(source);
  const read = hasOwn ? /\breadFile(Sync)?\(/ : /\b(readFileSync|(context|fs|promises)\.readFile)\(/;
  const isFine = /\b(decode(File|Text|Pem)|parseCommented|\w+MembersFile)\(|['`]\/proc\//;
  return source.split(/;\n/).filter((statement) => read.test(statement) && !isFine.test(statement)).length;
}

it('every file that the product reads is decoded by the one reader, or is a listed exception', () => {
  const sources = ['cli', ...serverPackages, 'testing'].flatMap((name) =>
    readdirSync(new URL(`${name}/src`, packages), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
      .map((file) => `${name}/src/${file.replaceAll('\\', '/')}`),
  );
  const countIn = (file: string): number => rawReads(readFileSync(new URL(file, packages), 'utf8'));
  expect(sources.filter((file) => countIn(file) !== (exceptions[file]?.length ?? 0))).toEqual([]);
});
