// Helm, and the objects that it renders without a cluster.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { condaInstall } from '../../harness/install.ts';
import { asset } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import type { Manifest } from './objects.ts';

export type Values = Readonly<Record<string, unknown>>;

export const chart = asset('deploy/helm/corral');
export const restoreFile = asset('deploy/helm/restore.yaml');
export const namespace = 'apps';
export const valueSets = Object.entries(
  parse(readFileSync(asset('tests/packaging/chart/value-sets.yaml'), 'utf8')) as Record<string, Values>,
);

export async function helm(
  args: readonly string[],
  values?: Values,
  env: Record<string, string> = {},
): Promise<string> {
  const all = [...args, '--namespace', namespace, ...(values ? ['--values', '-'] : [])];
  return run(await helmProgram(), all, { input: JSON.stringify(values), env });
}

export const helmProgram = async (version = '4.2.0'): Promise<string> =>
  join(await condaInstall('helm', [`kubernetes-helm=${version}`]), 'helm');

/** The objects of the release `corral`, hooks included. */
export async function render(values: Values, ...flags: string[]): Promise<Manifest[]> {
  return objectsOf(await helm(['template', 'corral', chart, ...flags], values));
}

export function objectsOf(text: string): Manifest[] {
  // Kubernetes reads YAML 1.1, in which `yes` is a boolean.
  return parseAllDocuments(text, { version: '1.1' }).map((document) => {
    if (document.errors.length > 0) throw document.errors[0];
    return document.toJS() as Manifest;
  });
}
