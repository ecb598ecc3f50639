// Proof that a setting has its documented effect: an observation, and the result for each value. The result of an
// ignored setting would always be the same.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FlatSettings, SettingName } from '@corral/config';

/** Under this key, settings hold the changes that are made to a server as soon as it runs. */
const changes = Symbol('changes');

export const changedLater = (settings: FlatSettings, later: Readonly<Record<string, string>>): FlatSettings => ({
  ...settings,
  [changes]: later,
});

export const laterChanges = (settings: FlatSettings): Readonly<Record<string, string>> | undefined =>
  (settings as { [changes]?: Record<string, string> })[changes];

export interface Proof {
  /** The expected observation for each zoo.cfg value. At least two must differ. */
  readonly seen: Readonly<Record<string, unknown>>;
  /** Other settings that the observation needs. */
  readonly besides: FlatSettings;
  readonly look: (settings: FlatSettings, value: string) => unknown;
}

export type Proofs = { readonly [N in SettingName]?: Proof };

export const proof = (seen: Proof['seen'], look: Proof['look'], besides: FlatSettings = {}): Proof => ({
  seen,
  look,
  besides,
});

/** Runs `use` in a temporary directory. */
export async function inDirectory<T>(use: (dir: string) => Promise<T> | T): Promise<T> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-setting-'));
  try {
    return await use(dir);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}
