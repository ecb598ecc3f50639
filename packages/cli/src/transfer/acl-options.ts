// The options that decide who may read the copies, for cp, mv, import and sync.

import type { Command } from 'commander';
import type { Target } from '@corral/history';

export interface AclFlags {
  /** True with --acl, and false with --no-acl. */
  readonly acl?: boolean | undefined;
  readonly allowOtherReaders?: boolean | undefined;
}

export const addReadersOption = (command: Command): Command =>
  command.option('--allow-other-readers', 'write protected values even under another ACL or other access rules');

/** For a command that never writes to an existing node. */
export const addNewAclOptions = (command: Command): Command =>
  addReadersOption(command.option('--no-acl', 'do not copy ACLs; the copies will be open to all clients'));

export const addAclOptions = (command: Command): Command =>
  addNewAclOptions(command.option('--acl', 'also give existing nodes the ACLs of their source'));

/** What an overwrite replaces. */
export const overwritten = ({ acl }: AclFlags): Pick<Target, 'only'> => ({
  only: acl === true ? undefined : 'content',
});
