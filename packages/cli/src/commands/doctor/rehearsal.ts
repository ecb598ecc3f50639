// Rehearses the start that follows once the server of a configuration has stopped. The server's own code finds the
// obstacles; this file leaves out those that go away with the old server.

import { readlinkSync } from 'node:fs';
import { ConfigError, loadConfig } from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import { canActAs, describeProcess } from '@corral/platform';
import type { User } from '@corral/platform';
import { portFailures, rehearseStart } from '@corral/server/command';
import type { PortFailure, RehearsedData } from '@corral/server/command';
import { shellQuote } from '@corral/text';
import { portOf } from '../../admin-client/local-server.ts';
import { locate, physical } from '../../installation/files.ts';
import { ownedDir, ownerOf } from '../../installation/inspect.ts';
import { attempt, openFilesOf } from '../../installation/java-process.ts';
import { listenersOn, listensOn } from '../../installation/listeners.ts';
import type { Findings } from '../../installation/review.ts';
import { lockHolder } from './old-server.ts';
import type { OldServer } from './old-server.ts';
import { otherDataProblem } from './same-data.ts';

interface Subject {
  readonly input: Parameters<typeof loadConfig>[0];
  readonly loaded: LoadedConfig;
  readonly old: OldServer | undefined;
  /** The server will be started by the user of this command, as with zkServer.sh. */
  readonly isStartedHere: boolean;
}

const problem = (text: string): Findings[number] => ({ level: 'problem', text });
const note = (text: string): Findings[number] => ({ level: 'note', text });

export async function rehearseSwitch(subject: Subject): Promise<Findings> {
  const { input, loaded, old } = subject;
  const user = serverUser(subject);
  const isOther = user !== undefined && user.uid !== process.geteuid?.();
  const isStranger = isOther
    ? !(await canActAs(user))
    : user === undefined && old !== undefined && !isOwnerOrRoot(loaded);
  const options = { user: isOther && !isStranger ? user : undefined, isServersUser: !isStranger };
  const { findings, data } = await rehearseStart(input, options);
  const reread = async (): Promise<RehearsedData | undefined> => (await rehearseStart(input, options)).data;
  const unchecked = "the permissions of the server's user are not checked: run this as that user, or as root";
  const found = [
    ...findings,
    ...(isStranger ? [note(unchecked)] : []),
    ...reviewRootsData(subject),
    ...(await reviewData(subject, data, reread)),
    ...(await reviewLocks(loaded, old)),
    ...reviewPorts(await portFailures(loaded), subject, isStranger),
  ];
  return old?.pid === undefined ? withOtherMachine(found) : found;
}

const otherMachine =
  "the start was rehearsed with this machine's addresses, directories and user. If the server runs on another machine " +
  'or in a container, the file may be right: run this command there';

/** A mistake looks the same as a file that is meant for another machine, as in a CI job. */
const withOtherMachine = (found: Findings): Findings =>
  found.some(({ level }) => level === 'problem') ? [...found, note(otherMachine)] : found;

/** For a configuration with other problems. With another member's myid, they follow from this one, and mislead alone. */
export async function foreignAddresses(input: Subject['input']): Promise<Findings> {
  try {
    const failures = (await portFailures(loadConfig(input))).filter(({ code }) => code === 'EADDRNOTAVAIL');
    const texts = [...new Set(failures.map(({ text }) => text))];
    return withOtherMachine(texts.map((text) => problem(`the server would not start: ${text}`)));
  } catch (error) {
    if (error instanceof ConfigError) return []; // the review reports it
    throw error;
  }
}

/** Undefined if nothing points to another user than that of this command. */
function serverUser({ loaded, old, isStartedHere }: Subject): User | undefined {
  // The unit of `init --from` runs as the owner of the data, even if ZooKeeper runs as root.
  if (old?.user !== undefined && (old.user.uid !== 0 || old.holdsLock)) return old.user;
  const owner = isStartedHere ? undefined : attempt(() => ownerOf(loaded.config.dataDir));
  // Root also owns a new mount point, and what it has left behind by mistake.
  return owner === undefined || owner.uid === 0 ? undefined : { uid: owner.uid, gid: owner.gid };
}

/** Root may write anywhere, and its data looks the same whether the server runs as root or was once started so. */
function reviewRootsData({ loaded: { config }, old, isStartedHere }: Subject): Findings {
  if (process.geteuid?.() !== 0 || isStartedHere || old !== undefined || ownerOf(config.dataDir)?.uid !== 0) return [];
  const dirs = [...new Set([config.dataDir, config.dataLogDir])].map(shellQuote).join(' ');
  return [
    note(
      `root owns ${ownedDir(config.dataDir)}, so only root's permissions are checked. ` +
        `A server that runs as another user must be able to write there: chown -R USER ${dirs}`,
    ),
  ];
}

const isOwnerOrRoot = ({ config }: LoadedConfig): boolean =>
  [0, attempt(() => ownerOf(config.dataDir))?.uid].includes(process.geteuid?.() ?? 0);

async function reviewData(
  { loaded, old }: Subject,
  data: RehearsedData | undefined,
  reread: () => Promise<RehearsedData | undefined>,
): Promise<Findings> {
  if (data?.damage !== undefined) {
    const text = `this member would set its history aside, and have no vote until a leader has synchronized it: ${data.damage}`;
    // A running server still has the tree, and the vote, that the switch would lose.
    return [old === undefined ? note(text) : problem(`${text}. Switch only while the other members form a quorum`)];
  }
  if (old === undefined || old.holdsLock) return [];
  const other = await otherDataProblem(loaded, old, data, reread);
  if (other !== undefined) return [problem(other)];
  if (data === undefined) return [];
  if (old.answer?.zxid !== undefined) return [{ level: 'ok', text: 'these files are as far as the running server' }];
  return [note('the running server reports no zxid on the client port, so it is not compared with these files')];
}

async function reviewLocks({ config, configFile }: LoadedConfig, old: OldServer | undefined): Promise<Findings> {
  const inUse = (dir: string, by: string): Findings => [
    problem(`the server would not start: ${dir} is in use by ${by}; choose another dataDir and dataLogDir`),
  ];
  if (old?.holdsLock === true && old.pid !== undefined && old.answer === undefined) {
    // With the same port, this may be the next version of that server's file.
    const other = otherConfigOf(old.pid, configFile!);
    if (other !== undefined && !listensOn(old.pid, portOf(config).port))
      return inUse(config.dataDir, `the server of ${other} (process ${old.pid})`);
  }
  const holder = config.dataLogDir === config.dataDir ? undefined : await lockHolder(config.dataLogDir);
  const isOwn = holder === undefined || (old?.holdsLock === true && holder.pid === old.pid);
  return isOwn ? [] : inUse(config.dataLogDir, 'a server with another dataDir');
}

/** The configuration file on the command line of a process, unless it is `own`. */
function otherConfigOf(pid: number, own: string): string | undefined {
  const cwd = attempt(() => readlinkSync(`/proc/${pid}/cwd`));
  const named = attempt(() => describeProcess(pid))?.words.findLast((word) =>
    /^[^-].*\.(cfg|conf|properties)$/.test(word),
  );
  const file = cwd === undefined || named === undefined ? undefined : physical(locate(cwd, named));
  return file === physical(own) ? undefined : file;
}

function reviewPorts(failures: readonly PortFailure[], { loaded, old }: Subject, isStranger: boolean): Findings {
  const sockets = old?.pid === undefined ? [] : openFilesOf({ pid: old.pid });
  const found = failures.flatMap(({ port, address, code, text }): Findings => {
    const failed = problem(`the server would not start: ${text}`);
    // A service manager may grant the right to use a low port, which this command lacks.
    if (code !== 'EADDRINUSE' && (code !== 'EACCES' || (old === undefined && !isStranger))) return [failed];
    const listeners = listenersOn(port, address);
    if (listeners.length > 0 && listeners.every((one) => sockets.includes(one))) return [];
    if (code === 'EADDRINUSE' && (sockets.length > 0 || (old === undefined && !isStranger))) return [failed];
    // Whether the server that answers there is the old one shows in its data.
    if (old?.answer !== undefined && port === portOf(loaded.config).port) return [];
    return [note(`port ${port} is not checked: it cannot be opened now, and this command cannot see who holds it`)];
  });
  return [...new Map(found.map((one) => [one.text, one])).values()];
}
