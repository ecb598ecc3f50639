// The directory into which the Helm chart mounts its ConfigMap and its Secrets:
//
//   zoo.cfg                        the settings that all pods share
//   members                        a server.N line for each pod, in the order of their ordinals
//   founders                       the server.N lines for a pod without data
//   volumes                        a server.N line for each pod that may have a volume; helm rollback keeps it
//   super-password                 the password of `super`, used by hooks and backups
//   client-users, client-passwords comma-separated, if client authentication is on
//   member-user, member-password   if members log in
//   clients-tls/, members-tls/     tls.crt, tls.key and ca.crt, if there is TLS

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { EnsembleConfigError, parseEnsembleConfig } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import { decodeFile } from '@corral/text';
import { UsageError } from '../../lib/exit-codes.ts';
import { decodeProperties } from '../../lib/properties-file.ts';
import { decodePem } from '../../lib/user-input.ts';

export const superUser = 'super';

export class Mounted {
  readonly #dir: string;

  constructor(dir: string) {
    this.#dir = dir;
  }

  path(name: string): string {
    return join(this.#dir, name);
  }

  has(name: string): boolean {
    return existsSync(this.path(name));
  }

  /** Reads a file of the mounted ConfigMap or Secrets. Throws when it is missing. */
  text(name: string): string {
    const file = this.path(name);
    if (/\.(crt|key)$/.test(name)) return decodePem(readFileSync(file));
    return name.endsWith('.cfg')
      ? decodeProperties(file, readFileSync(file)).text
      : decodeFile(file, readFileSync(file));
  }

  /** Reads a password from a mounted Secret. Throws UsageError if it is empty or contains a newline. */
  password(name: string): string {
    const text = this.text(name);
    if (/^[^\r\n]+$/.test(text)) return text;
    throw new UsageError(`${this.path(name)}: expected a password without a line break, not even at its end`);
  }

  members(): Member[] {
    return membersIn(this.text('members'), this.path('members'));
  }

  /**
   * The initial member list. If volumes exist beyond the last pod, it includes one absent server, so that empty pods
   * cannot start a new ensemble.
   */
  founders(): string {
    const linesOf = (name: string): string[] => this.text(name).trim().split('\n');
    const [founders, members] = [linesOf('founders'), linesOf('members')];
    const volumes = this.has('volumes') ? linesOf('volumes').slice(0, members.length + 1) : [];
    return (volumes.length > founders.length && volumes[0] === founders[0] ? volumes : founders).join('\n');
  }
}

/** Parses server.N lines, sorted by id. Throws a UsageError prefixed with `where`. */
export function membersIn(lines: string, where: string): Member[] {
  try {
    const members = [...parseEnsembleConfig(lines).members.values()].sort((a, b) => a.sid - b.sid);
    if (members.every(({ role, client }) => role === 'participant' && client !== undefined)) return members;
  } catch (error) {
    if (error instanceof EnsembleConfigError) throw new UsageError(`${where}: ${error.message}`, { cause: error });
    throw error;
  }
  throw new UsageError(`${where}: expected voters with a client port, such as server.1=host:2888:3888;2181`);
}

export const hostOf = ({ addresses }: Member): string => addresses[0].host;

/** The name of a member's pod: the first label of its host. */
export const podOf = (member: Member): string => hostOf(member).split('.')[0];
