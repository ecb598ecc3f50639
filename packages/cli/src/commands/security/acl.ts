import type { Command } from 'commander';
import { inWindows } from '@corral/client';
import type { Acl, AclName } from '@corral/client';
import { anyVersion, hasMaskedHash, systemPaths, unmatchableAclText } from '@corral/protocol';
import {
  aclEntryText,
  aclJson,
  aclNames,
  checkedAcl,
  digestId,
  parseAclText,
  parseEntry,
} from '../../nodes/acl-text.ts';
import type { Context } from '../../lib/context.ts';
import { isSystemPath } from '../../nodes/subtree.ts';
import { UsageError, advising } from '../../lib/exit-codes.ts';
import { countingChanges } from '../../lib/progress.ts';
import { report } from '../../lib/output.ts';
import { ifExists, walk } from '../../nodes/walk.ts';
import { warn } from '../../lib/user-input.ts';
import { confirmed, examples, lines } from '../../lib/verb.ts';
import { globalsOf, withClient } from '../../connection/with-client.ts';
import type { Task } from '../../connection/with-client.ts';
import { passwordIn } from '../../lib/values.ts';

export function registerAcl(program: Command, context: Context): void {
  const acl = program.command('acl').description('show and change ACLs');
  acl
    .command('get')
    .argument('<path>')
    .description('print the ACL of a node, one entry per line')
    .action(async (path: string, _options: unknown, command: Command) => {
      const globals = globalsOf(command);
      const { acl: found, stat } = await withClient(globals, 'one command', ({ client, call }) =>
        client.getAcl(path, call),
      );
      const value = { path, aversion: stat.aversion, acl: aclJson(found) };
      await report(context, globals.output, { value, rows: value.acl, text: () => lines(found.map(aclEntryText)) });
    });
  acl
    .command('set')
    .argument('<path>')
    .argument('<rules>', `scheme:id:perms,... or ${aclNames.join(', ')}`)
    .option('-R, --recursive', 'also replace the ACLs of all descendants')
    .description('replace the ACL')
    .action((path: string, rules: string, _flags: unknown, command: Command) => setAcl(path, rules, command, context));
  changing(acl, 'add', 'add a rule, or replace the one for the same identity', (before, rule) => [
    ...before.filter((other) => !isSameIdentity(other, rule)),
    rule,
  ]);
  changing(acl, 'remove', 'remove the rule for an identity', (before, rule) => {
    const after = before.filter((other) => !isSameIdentity(other, rule));
    if (after.length === before.length)
      warn(context, `the ACL has no rule for ${rule.scheme}:${rule.id}; nothing was removed`);
    return after;
  });
  acl
    .command('hash')
    .argument('<user:password>')
    .option('--algorithm <name>', 'the DigestAuthenticationProvider.digestAlg of the servers, if it is not SHA1')
    .description('print the digest id of a user, for use in ACLs')
    .option(
      '--password-env <variable>',
      'environment variable that holds the password; the argument is then only the user',
    )
    .action(async (user: string, { passwordEnv, algorithm }: HashFlags, command: Command) => {
      if (passwordEnv !== undefined && user.includes(':'))
        throw new UsageError('with --password-env, give only the user name, not user:password');
      const login = passwordEnv === undefined ? user : `${user}:${passwordIn(context, passwordEnv)}`;
      const hash = algorithm === undefined ? undefined : await hashOf(algorithm);
      const value = { scheme: 'digest', id: digestId(login, hash) };
      await report(context, globalsOf(command).output, { value, text: () => `${value.scheme}:${value.id}\n` });
    });
  examples(
    acl,
    'acl get /config',
    'acl set /config world:anyone:r,auth::cdrwa --auth digest:gil:secret',
    'acl set -R /config readOnly',
    'acl add /config world:anyone:r',
    'acl remove /config world:anyone',
    'acl hash gil:secret',
  );
}

const isSameIdentity = (a: Acl, b: Acl): boolean => a.scheme === b.scheme && a.id === b.id;

/** The id of a digest has a colon of its own, and its hash ends with Base64's padding. */
const lacksPerms = (text: string): boolean => /^(?:[^:]*:[^:]*|digest:[^:]*:[^:]*=)$/.test(text);

function changing(acl: Command, name: string, description: string, change: (before: Acl[], rule: Acl) => Acl[]): void {
  acl
    .command(name)
    .argument('<path>')
    .argument('<rule>', 'scheme:id:perms')
    .description(description)
    .action(async (path: string, text: string, _options: unknown, command: Command) => {
      const rule = parseEntry(name === 'remove' && lacksPerms(text) ? `${text}:` : text);
      await withClient(globalsOf(command), 'one command', async ({ client, call }) => {
        const { acl: before, stat } = await client.getAcl(path, call);
        const after = change([...before], rule);
        if (after.length === 0) throw new UsageError('cannot remove the last entry: an ACL must not be empty');
        // The server masks hashes only for a client that may not change the ACL, and then it refuses the write.
        checkedAcl(after.filter((entry) => entry === rule || !hasMaskedHash(entry)));
        // The configuration's ACL is at -1 in every new ensemble, so its first change is unconditional.
        const version = stat.aversion === anyVersion ? 'any' : stat.aversion;
        if (version === 'any' && client.fullPath(path) !== systemPaths.config)
          throw advising(new Error(`${path}: ${unmatchableAclText}, with corral acl set`), 'acl set');
        await client.setAcl(path, after, { version, ...call });
      });
    });
}

async function setAcl(path: string, rules: string, command: Command, context: Context): Promise<void> {
  const globals = globalsOf(command);
  const wanted = parseAclText(rules);
  const { recursive = false } = command.opts<{ recursive?: boolean }>();
  await withClient(globals, 'one command', async (task) => {
    const paths = recursive ? await checkedPaths(task, path, wanted, context) : [path];
    const question = `Replace the ACLs of ${paths.length} nodes at and below ${path}`;
    if (paths.length > 1 && !(await confirmed(context, globals, question))) return;
    await countingChanges(context, paths.length, async (onDone) => {
      await inWindows(paths, async (target) => {
        const written = task.client.setAcl(target, wanted, task.call);
        if ((await (recursive ? ifExists(written) : written)) === null) warn(context, `skipped ${target}: NoNode`);
        onDone();
      });
    });
  });
}

/** The nodes of a subtree. Throws if the server would refuse the ACL for one of them. */
async function checkedPaths(task: Task, top: string, acl: AclName | Acl[], context: Context): Promise<string[]> {
  const { errorOfSetAcl, refusal } = await import('../../nodes/write.ts');
  const paths: string[] = [];
  const codes = await inWindows(walk(task.client, top, task.call), ({ path, stat }) => {
    paths.push(path);
    return errorOfSetAcl(task, path, acl, stat.aversion);
  });
  const allowed = paths.filter((path, index) => {
    const code = codes[index];
    if (code === undefined) return true;
    // /zookeeper/config is read-only, and must not block a change of the whole tree.
    const isProtected =
      task.client.fullPath(top) === '/' && isSystemPath(path) && (code === 'NoAuth' || code === 'BadArguments');
    if (code !== 'NoNode' && !isProtected) throw refusal({ op: 'setACL', path }, code);
    warn(context, `skipped ${path}: ${code}`);
    return false;
  });
  const { announce } = await import('../../transfer/check-plan.ts');
  announce({ cost: { transactions: allowed.length, operations: allowed.length }, trials: paths.length }, context);
  return allowed;
}

interface HashFlags {
  readonly passwordEnv?: string;
  readonly algorithm?: string;
}

async function hashOf(javaName: string): Promise<string> {
  const { reviewSetting } = await import('@corral/doctor');
  const { value, reason } = reviewSetting('cfg', 'DigestAuthenticationProvider.digestAlg', javaName);
  if (reason !== null) throw new UsageError(`--algorithm ${javaName}: ${reason}`);
  return value;
}
