// Stores the active and the proposed ensemble configuration in the data directory, for hosts without a zoo.cfg.

import { decodeText, encodeText, formatEnsembleConfig, parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import type { Files } from '../log/files.ts';

export type ConfigKind = 'next' | 'active';

export class ConfigFiles {
  readonly #files: Files;
  readonly #dir: string;

  constructor(files: Files, dir: string) {
    this.#files = files;
    this.#dir = dir;
  }

  /** The stored configurations, or `first` if there are none yet. */
  read(first: EnsembleConfig): { readonly config: EnsembleConfig; readonly nextConfig?: EnsembleConfig } {
    const config = this.#read('active') ?? first;
    const nextConfig = this.#read('next');
    return nextConfig !== undefined && nextConfig.version > config.version ? { config, nextConfig } : { config };
  }

  write(which: ConfigKind, config: EnsembleConfig): void {
    this.#files.writeDurably(this.#path(which), encodeText(formatEnsembleConfig(config)));
  }

  #path(which: ConfigKind): string {
    return `${this.#dir}/config.${which}`;
  }

  #read(which: ConfigKind): EnsembleConfig | undefined {
    if (!this.#files.list(this.#dir).includes(`config.${which}`)) return undefined;
    const path = this.#path(which);
    const bytes = this.#files.read(path, 0, this.#files.size(path));
    return parseEnsembleConfig(decodeText(bytes, 0, bytes.length));
  }
}
