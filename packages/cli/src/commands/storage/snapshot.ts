import { formatHostPort, formatSessionId, formatZxid } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { SnapshotNode } from '@corral/core';
import { inspectSnapshot } from '@corral/doctor';
import type { SnapshotFacts } from '@corral/doctor';
import { NodeFiles } from '@corral/storage';
import type { Admin, AdminPorts } from '../../admin-client/admin-ports.ts';
import type { Failure } from '../../admin-client/failures.ts';
import type { Saved } from '../../admin-client/snapshots.ts';
import { warn } from '../../lib/user-input.ts';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { ProblemsFound, UsageError } from '../../lib/exit-codes.ts';
import { showDifferences } from '../../transfer/differences.ts';
import { fileSource } from '../../transfer/tree-source.ts';
import { progress } from '../../lib/progress.ts';
import { aclOf, lifetimeOf, ownerOf, pathOf } from '../../transfer/snapshot-nodes.ts';
import { report } from '../../lib/output.ts';
import { byteText, confirmed, examples, line } from '../../lib/verb.ts';
import { globalsOf } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { quote, toJson } from './txn-text.ts';

interface InspectOptions {
  readonly json?: boolean;
  readonly sessions?: boolean;
  readonly nodes?: boolean;
}

interface AdminFlag {
  readonly admin?: string;
}

interface SaveFlags extends AdminFlag {
  readonly force?: boolean;
}

const adminOption = [
  '--admin <host:port>',
  'the AdminServer to ask (default: that of the first --server; save also tries the others)',
] as const;

export function registerSnapshot(program: Command, context: Context): void {
  const snapshot = program.command('snapshot').description('save, restore, inspect and compare snapshots');
  snapshot
    .command('save <file>')
    .description('download a snapshot from a running server, to a file or into a directory')
    .option(...adminOption)
    .option('--force', 'overwrite an existing file')
    .action((file: string, flags: SaveFlags, command: Command) => save(file, flags, globalsOf(command), context));
  snapshot
    .command('restore <file>')
    .description('replace all data of a standalone server; for an ensemble, use corral sync')
    .option(...adminOption)
    .action((file: string, { admin }: AdminFlag, command: Command) =>
      restore(file, admin, globalsOf(command), context),
    );
  snapshot
    .command('inspect <file>')
    .description('verify a snapshot and print a summary')
    .option('--json', 'as JSON')
    .option('--sessions', 'list the sessions')
    .option('--nodes', 'list the nodes')
    .action((file: string, options: InspectOptions, command: Command) => {
      const json = options.json === true || globalsOf(command).output !== 'text';
      inspectFile(file, { ...options, json }, context);
    });
  snapshot
    .command('diff <a> <b>')
    .description('compare two snapshots; exit with 1 if they differ')
    .option('--acl', 'also compare ACLs')
    .action((a: string, b: string, flags: { acl?: boolean }, command: Command) =>
      showDifferences(fileSource(a), fileSource(b), flags, globalsOf(command), context),
    );
  examples(
    snapshot,
    'snapshot save /backups',
    'snapshot save today.snapshot --admin zk1:8080 --auth digest:super:password',
    'snapshot restore /backups/snapshot.1f',
    'snapshot inspect /var/lib/zookeeper/version-2/snapshot.100000001',
    'snapshot inspect snapshot.1f --nodes --json',
    'snapshot diff snapshot.1f snapshot.2a',
  );
}

async function adminPortsOf(globals: GlobalOptions): Promise<AdminPorts> {
  return new (await import('../../admin-client/admin-ports.ts')).AdminPorts(globals);
}

async function save(
  file: string,
  { admin, force = false }: SaveFlags,
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  const { Unavailable, saveSnapshot } = await import('../../admin-client/snapshots.ts');
  const { anyPort } = await import('../../admin-client/any-port.ts');
  const { AdminError, isClosed, linesOf } = await import('../../admin-client/failures.ts');
  const ports = await adminPortsOf(globals);
  const shown = progress(context, 'bytes');
  // A closed port costs no time, and the next is often closed too. So these are printed together, at the end.
  const closed: Failure[] = [];
  const saveFrom = async (endpoint: Admin, others: AsyncGenerator<Admin, undefined>): Promise<Saved> => {
    const asked = { ports, endpoint, authorization: await ports.dataLogin([endpoint]), signal: context.interrupted() };
    return saveSnapshot(asked, file, { replace: force, progress: shown }).catch(async (error: unknown) => {
      if (!(error instanceof Unavailable)) throw error;
      const { value: next } = await others.next();
      const isQuick = error.failures.every(isClosed);
      if (next === undefined) throw isQuick ? new AdminError([...closed.splice(0), ...error.failures]) : error;
      if (isQuick) closed.push(...error.failures);
      else warn(context, `${error.message.split(/[;\n]/)[0]}; trying ${formatHostPort(next)}`);
      return saveFrom(next, others);
    });
  };
  try {
    const turns = anyPort(ports, admin);
    const saved = await saveFrom((await turns.next()).value!, turns).finally(() => {
      for (const text of linesOf(closed)) warn(context, `skipped ${text}`);
    });
    const text = () => `${saved.file}\n`;
    await report(context, globals.output, { value: saved, text });
    context.stderr.write(line(`${saved.nodes} nodes, ${byteText(saved.bytes)}, as of ${saved.zxid}; checksums match`));
  } finally {
    shown.end();
  }
}

/** Uploads a snapshot, after validating it locally: servers differ in how they handle a corrupt one. */
async function restore(
  file: string,
  admin: string | undefined,
  globals: GlobalOptions,
  context: Context,
): Promise<void> {
  const facts = inspectSnapshot(new NodeFiles(), file);
  if (!facts.valid) throw new UsageError(`${file} is damaged: ${facts.problem}`);
  const ports = await adminPortsOf(globals);
  const [endpoint] = await ports.find(admin);
  const asked = { ports, endpoint, authorization: await ports.dataLogin([endpoint]) };
  const question = `Replace all data of the server at ${formatHostPort(asked.endpoint)} with ${facts.summary.nodes} nodes`;
  if (!(await confirmed(context, { yes: globals.yes }, question))) return;
  const { restoreSnapshot } = await import('../../admin-client/snapshots.ts');
  // Outlast the first signal: the server may replace its data even after this command has ended.
  context.interrupted();
  const zxid = await restoreSnapshot(asked, file);
  await report(context, globals.output, {
    value: { file, nodes: facts.summary.nodes, zxid },
    text: () => `${facts.summary.nodes} nodes restored; the server continues from ${zxid}\n`,
  });
}

function inspectFile(file: string, options: InspectOptions, { stdout }: Context): void {
  const json = options.json === true;
  const acls = new Map<number, readonly Acl[]>();
  const facts = inspectSnapshot(new NodeFiles(), file, {
    session: (id, timeoutMs) => {
      if (options.sessions !== true) return;
      const session = formatSessionId(id);
      stdout.write(
        json ? `${JSON.stringify({ session, timeoutMs })}\n` : `session ${session}  timeout ${timeoutMs} ms\n`,
      );
    },
    acl: (id, acl) => void acls.set(id, acl),
    node: (node) => {
      if (options.nodes === true) stdout.write(line(json ? nodeJson(node, acls) : describeNode(node)));
    },
  });
  stdout.write(`${json ? toJson(facts) : describe(facts)}\n`);
  if (!facts.valid) throw new ProblemsFound(`${file}: ${facts.problem}`);
}

function describe(facts: SnapshotFacts): string {
  if (!facts.valid) return `DAMAGED  ${facts.path}: ${facts.problem}`;
  const { nodes, sessions, bytes, digest, lastZxid } = facts.summary;
  const lines = [`ok       ${facts.path}: checksums match`, `  nodes      ${nodes}`, `  sessions   ${sessions}`];
  lines.push(`  bytes      ${bytes} unpacked`);
  if (digest !== undefined) lines.push(`  digest     0x${digest.value.toString(16)} at ${formatZxid(digest.zxid)}`);
  if (lastZxid !== undefined) lines.push(`  last zxid  ${formatZxid(lastZxid)}`);
  return lines.join('\n');
}

function describeNode(node: SnapshotNode): string {
  const data = node.dataLength < 0 ? 'no data' : `${node.dataLength} bytes`;
  return `${quote(pathOf(node))}  ${data}  version ${node.version}  mzxid ${formatZxid(node.mzxid)}  ${lifetimeText(node)}`;
}

function lifetimeText(node: SnapshotNode): string {
  const lifetime = lifetimeOf(node);
  if (lifetime.type === 'ttl') return `ttl ${lifetime.ttl} ms`;
  return lifetime.type === 'ephemeral' ? `ephemeral of ${formatSessionId(lifetime.session)}` : lifetime.type;
}

function nodeJson(node: SnapshotNode, acls: ReadonlyMap<number, readonly Acl[]>): string {
  const { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion } = node;
  const data = node.dataLength < 0 ? null : node.dataBytes.subarray(node.dataStart, node.dataStart + node.dataLength);
  const stat = { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner: ownerOf(node) };
  return toJson({ path: pathOf(node), data, acl: aclOf(node, acls), stat });
}
