// Keeps the copies current that `corral init` made of its CAs' files: server-N/tls and kubernetes/secret.yaml. New
// machines are installed from those, so an old revocation list there would admit a revoked certificate again.

import { lstatSync, readFileSync, readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { decodeFile } from '@corral/text';
import { writeAtomically } from '../../lib/atomic-file.ts';
import { fileProblem } from '../../lib/exit-codes.ts';
import { CaDirectory, readPem } from './ca-directory.ts';
import { judgeKeyStore, judgeList, judgeTrustStore } from './copy-proofs.ts';
import type { Judge } from './copy-proofs.ts';

const purposes: readonly string[] = ['members', 'clients'];

export interface Outcome {
  readonly file: string;
  /** `kept`: it may admit what the CA refuses. `other`: a key store that the CA has no replacement for. */
  readonly state: 'current' | 'updated' | 'kept' | 'other' | 'failed';
  readonly reason: string | null;
}

/** A place where `corral init` put the text of one of a CA's files. */
interface Copy {
  readonly file: string;
  /** The key in a Secret, where the copy is not the whole file. */
  readonly entry?: string;
  readonly read: () => string;
  readonly write: (text: string) => Promise<void>;
}

/** The directory of `corral init` around the CA in `dir`, if that is at `certs/members` or `certs/clients`. */
export function placeOf(dir: string): { readonly root: string; readonly purpose: string } | undefined {
  const isInPlace = (path: string): boolean => purposes.includes(basename(path)) && basename(dirname(path)) === 'certs';
  const [named, real] = [resolve(dir), realpathSync(dir)];
  if (isInPlace(named)) return { root: join(dir, '..', '..'), purpose: basename(named) };
  return isInPlace(real) ? { root: dirname(dirname(real)), purpose: basename(real) } : undefined;
}

/** Replaces each file that is provably an older copy. It creates and deletes none, and goes on after an error. */
export async function syncCopies(root: string, wanted = purposes): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const purpose of wanted) {
    const ca = new CaDirectory(join(root, 'certs', purpose));
    const judges = { '-ca': judgeTrustStore, '-crl': judgeList, '': judgeKeyStore };
    for (const [suffix, judge] of Object.entries(judges))
      for (const copy of copiesOf(root, `${purpose}${suffix}.pem`)) outcomes.push(await syncOne(copy, ca, judge));
  }
  return outcomes;
}

async function syncOne({ file, entry, read, write }: Copy, ca: CaDirectory, judge: Judge): Promise<Outcome> {
  const because = (state: Outcome['state'], reason: string): Outcome => ({
    file,
    state,
    reason: entry === undefined ? reason : `${entry}: ${reason}`,
  });
  try {
    const verdict = await judge(read(), ca);
    if (verdict.state === 'current') return { file, state: 'current', reason: null };
    if (verdict.state !== 'older') return because(verdict.state, verdict.reason);
    // Init writes no link, and the target may be the file of a running server.
    if (lstatSync(file).isSymbolicLink()) return because('kept', 'it is a symbolic link to an older copy');
    await write(verdict.text);
    return { file, state: 'updated', reason: null };
  } catch (error) {
    return because('failed', fileProblem(error) ?? (error as Error).message);
  }
}

function copiesOf(root: string, name: string): Copy[] {
  const servers = readdirSync(root).filter((one) => /^server-\d+$/.test(one));
  const files = servers.sort().map((server) => join(root, server, 'tls', name));
  return [
    ...files
      .filter(mayExist)
      .map((file) => ({ file, read: () => readPem(file), write: (text: string) => writeAtomically(file, text) })),
    ...entriesOf(join(root, 'kubernetes', 'secret.yaml'), name),
  ];
}

/** A file in a closed directory counts, so that the attempt to read it is reported. */
function mayExist(file: string): boolean {
  try {
    return lstatSync(file, { throwIfNoEntry: false }) !== undefined;
  } catch {
    return true;
  }
}

const readText = (file: string): string => decodeFile(file, readFileSync(file));

/** The entry `name` of the Secret. One in another form than init's reads as empty, and so is never taken for a copy. */
function entriesOf(file: string, name: string): Copy[] {
  if (!mayExist(file) || lacks(file, name)) return [];
  const block = new RegExp(`(?<=^ {2}${name.replace('.', '\\.')}: \\|\\r?\\n)(?: {4}.*(?:\\r?\\n|$))+`, 'm');
  const read = (): string => (block.exec(readText(file))?.[0] ?? '').replaceAll(/^ {4}/gm, '');
  const write = (text: string): Promise<void> => {
    const indented = `${text.trim().replaceAll(/^(?=.)/gm, '    ')}\n`;
    const secret = readText(file).replace(block, () => indented);
    return writeAtomically(file, secret);
  };
  return [{ file, entry: name, read, write }];
}

function lacks(file: string, name: string): boolean {
  try {
    return !readText(file).includes(name);
  } catch {
    return false; // reading the entry reports the same error
  }
}
