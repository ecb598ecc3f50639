// Text that users supply goes through the decoder in packages/text. Node's own would garble it silently.

import { readFileSync, readdirSync } from 'node:fs';
import { expect, it } from 'vitest';

const packages = new URL('../../packages/', import.meta.url);

/** Reads that are not passed straight to the decoder, and why. */
const exceptions: Record<string, readonly string[]> = {
  'cli/src/commands/backup/store.ts': ['objects of a backup'],
  'cli/src/commands/data/edit.ts': ['the data of a node'],
  'cli/src/commands/cluster/reconfigure.ts': ['a yes or no at a terminal'],
  'cli/src/lib/verb.ts': ['a yes or no at a terminal'],
  'cli/src/main.ts': ['implements Context.readFile'],
  'cli/src/commands/server/background.ts': ['our log', 'our pid file'],
  'cli/src/commands/zkcli/repl.ts': ['our history'],
  'cli/src/installation/inspect.ts': ['the tables of users and groups'],
  'cli/src/installation/java-security.ts': ['a file of the JDK, which is Latin-1'],
  'cli/src/installation/start-files.ts': ['looks for the bytes that bash misreads'],
  'cli/src/lib/values.ts': ['the data of a node', 'the same, from stdin', 'decoded in the next statements'],
  'admin/src/api/web/body.ts': ['collects the bytes that `readJson` decodes'],
  'admin/src/commands/serve-command.ts': ['a snapshot, or the JSON that shed-request.ts decodes'],
  'admin/src/api/web/ui.ts': ['files of the console'],
  'config/src/java-paths.ts': ['reads the bytes as Java does, to compare the two readings'],
  'console/src/tree/gzip.ts': ['the data of a node'],
  'console/src/tree/transfer/files.ts': ['decoded in the next statement'],
  'console/src/tree/upload.tsx': ['the data of a node'],
  'platform/src/os/memory.ts': ['files of the kernel'],
  'security/src/watched-files.ts': ['key stores may be binary; text is decoded below'],
  'storage/src/label-files.ts': ['our own files'],
  'storage/src/last-restore.ts': ['our own file'],
  'storage/src/log-index-file.ts': ['our own file'],
  'storage/src/retention-file.ts': ['our own file'],
  'storage/src/takeover.ts': ['our own file', 'the same, blocking'],
};

/** The ways in which bytes reach the product, besides its own protocols: stdin, HTTP requests, and a browser's files. */
const otherRead =
  /\bcontext\.stdin\b(?!\.isTTY)|\bcreateReadStream\(|\brequest\.(iterator\(|body as )|\bof request(\.raw)?\)|\.arrayBuffer\(|\bfile\.text\(|\bnew FileReader\(/;
const decoded =
  /\b(decode(Commented|File|Pem|Properties)|editableBytes|parseCommented|linesOf|\w+MembersFile)\(|['`]\/proc\//;

function rawReads(source: string): number {
  // Elsewhere, a bare readFile is a parameter that returns decoded text.
  const hasOwn = /\breadFile\b[^;]*('node:fs|snapshot-disk)|('node:fs|snapshot-disk)[^;]*\.readFile\(/.test(source);
  const fileRead = hasOwn ? /\breadFile(Sync)?\(/ : /\b(readFileSync|(context|fs|promises)\.readFile)\(/;
  const isRaw = (statement: string): boolean =>
    (fileRead.test(statement) || otherRead.test(statement)) && !decoded.test(statement);
  return source.split(/;\n/).filter(isRaw).length;
}

/** Of every package but the site, which reads only this repository. */
const sources = new Map(
  readdirSync(packages)
    .filter((name) => !name.includes('.') && name !== 'site')
    .flatMap((name) =>
      readdirSync(new URL(`${name}/src`, packages), { recursive: true, encoding: 'utf8' }).map(
        (file) => `${name}/src/${file.replaceAll('\\', '/')}`,
      ),
    )
    .filter((file) => /\.tsx?$/.test(file) && !/\.test\.ts$|.\/testing\//.test(file))
    .map((file) => [file, readFileSync(new URL(file, packages), 'utf8')]),
);

it('every file, standard input and request body is decoded by the one decoder, or is a listed exception', () => {
  const found = [...sources]
    .map(([file, source]) => [file, rawReads(source)] as const)
    .filter(([, count]) => count > 0);
  const listed = Object.entries(exceptions).map(([file, reasons]) => [file, reasons.length] as const);
  expect(Object.fromEntries(found)).toEqual(Object.fromEntries(listed));
});

it('nothing else looks for a byte order mark, or decodes UTF-16', () => {
  const sniffs = /['"]utf-?16[lb]e|\bisUtf16|\\xff\\xfe|fffe0|efbbbf|\[0\] (===|>=|<) 0xf[ef]\b|@exodus\/bytes/i;
  expect([...sources].filter(([, source]) => sniffs.test(source)).map(([file]) => file)).toEqual([
    'security/src/store-formats.ts', // JKS hashes its password in UTF-16
    'text/src/code-pages.ts', // only encodes
    'text/src/decode.ts',
  ]);
});
