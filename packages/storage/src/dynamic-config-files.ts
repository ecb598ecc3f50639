// Writes the dynamic configuration files: `<zoo.cfg>.dynamic.next` for a proposed configuration, and
// `<zoo.cfg>.dynamic.<version>` once it is committed. zoo.cfg then points to the latter and loses its server lines.
// Each file is replaced atomically and durably, in an order that survives a crash at any point.

import * as fs from 'node:fs';
import * as path from 'node:path';
import { nextFileOf } from '@corral/config';
import { formatEnsembleConfig, zxidHex } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import { editableBytes, propertyValue, splitLines } from '@corral/text';
import { NodeFiles, errorCode, temporaryName } from './node-files.ts';

/** Keys that move from the static file to the dynamic one. */
const movedKeys = /^\s*(server\.|(group|weight)\w*\.|dynamicConfigFile\b|peerType\b)/;

const isDenied = (error: unknown): boolean => ['EACCES', 'EPERM', 'EROFS'].includes(errorCode(error) ?? '');

/**
 * Why this process cannot store a configuration; undefined if it can. It tries, because permissions, mounts and security
 * modules all have a say. A full or failing disk may recover, and does not count.
 */
export function whyConfigIsReadOnly(staticFile: string): string | undefined {
  const probe = temporaryName(staticFile);
  try {
    fs.writeFileSync(probe, '', { flag: 'wx' });
    fs.rmSync(probe);
  } catch (error) {
    if (isDenied(error)) return `this server cannot write to ${path.dirname(staticFile)} (${errorCode(error)})`;
  }
  return isMountPoint(staticFile) ? `this server cannot replace ${staticFile}, which is a mount point` : undefined;
}

/** True for a file that is mounted by itself, as by `docker run -v` or a subPath. Only Linux tells. */
export function isMountPoint(file: string): boolean {
  try {
    const own = path.join(fs.realpathSync(path.dirname(file)), path.basename(file));
    const escaped = own.replaceAll(/[ \t\n\\]/g, (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`);
    const mounts = fs.readFileSync('/proc/self/mountinfo', 'utf8').split('\n');
    return mounts.some((line) => line.split(' ')[4] === escaped);
  } catch {
    return false;
  }
}

export class DynamicConfig {
  readonly #files = new NodeFiles();
  readonly #staticFile: string;
  readonly #sid: number;

  /** `staticFile`: absolute path of zoo.cfg. */
  constructor(staticFile: string, sid: number) {
    this.#staticFile = staticFile;
    this.#sid = sid;
  }

  write(which: 'next' | 'active', config: EnsembleConfig): void {
    // The proposal would fit beside such a file, but could never be activated.
    if (isMountPoint(this.#staticFile))
      throw new Error(
        `reconfigEnabled=true, but this server cannot replace ${this.#staticFile}, which is a mount point, to store ` +
          'the list of members; mount a writable directory instead',
      );
    try {
      if (which === 'next') this.#write(nextFileOf(this.#staticFile), formatEnsembleConfig(config));
      else this.#activate(config);
    } catch (error) {
      if (!isDenied(error)) throw error;
      throw new Error(
        `reconfigEnabled=true, but this server cannot write to ${path.dirname(this.#staticFile)}, where it must ` +
          'store the list of members; make that directory writable',
        { cause: error },
      );
    }
  }

  #activate(config: EnsembleConfig): void {
    const dynamicFile = `${this.#staticFile}.dynamic.${zxidHex(config.version)}`;
    const lines = formatEnsembleConfig(config)
      .split('\n')
      .filter((line) => !line.startsWith('version='))
      .sort();
    this.#write(dynamicFile, lines.join('\n'));
    this.#rewriteStatic(dynamicFile, config);
    const next = nextFileOf(this.#staticFile);
    if (
      this.#read(next)
        ?.toString()
        .endsWith(`version=${zxidHex(config.version)}`) === true
    )
      this.#files.remove(next);
  }

  /** Removes only the keys that moved to the dynamic file; all other lines are preserved. */
  #rewriteStatic(dynamicFile: string, config: EnsembleConfig): void {
    const original = this.#read(this.#staticFile) ?? Buffer.alloc(0);
    // Latin-1 has one character per byte.
    const before = Buffer.from(editableBytes(original)).toString('latin1');
    const { client, secureClient } = config.members.get(this.#sid) ?? {};
    const listed = [
      ...(client === undefined ? [] : ['clientPort', 'clientPortAddress']),
      ...(secureClient === undefined ? [] : ['secureClientPort']),
      // A line without a host must not open the TLS port on more interfaces.
      ...(secureClient === undefined || secureClient.host === '0.0.0.0' ? [] : ['secureClientPortAddress']),
    ];
    const kept = splitLines(before).filter(
      (line) => !movedKeys.test(line) && !listed.includes(line.trim().split(/[\s=:]/)[0]),
    );
    while (kept.at(-1)?.trim() === '') kept.pop();
    const added = Buffer.from(`dynamicConfigFile=${propertyValue(path.resolve(dynamicFile))}`).toString('latin1');
    const after = [...kept, added, ''].join('\n');
    if (after === before) return;
    if (/^\s*server\./m.test(before)) this.#files.writeDurably(`${this.#staticFile}.bak`, original, this.#staticFile);
    this.#write(this.#staticFile, Buffer.from(after, 'latin1'));
  }

  #write(file: string, content: string | Buffer): void {
    this.#files.writeDurably(file, Buffer.from(content));
  }

  #read(file: string): Buffer | undefined {
    try {
      return Buffer.from(this.#files.read(file, 0, this.#files.size(file)));
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return undefined;
      throw error;
    }
  }
}
