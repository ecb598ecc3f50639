// Finds settings in places that this start does not read. The server decides which of them it may lose.

import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { JavaOption } from '@corral/config';
import type { Env } from '../lib/context.ts';
import { codeOf, debianFilesIn, physical, startFilesIn } from './files.ts';

/** Properties that Apache's own scripts mention. */
export const isStock = (option: string): boolean =>
  /^-D(zookeeper\.(log|root|jmx|datadir)|com\.sun\.management|java\.rmi)\./.test(option);

/** A quoted value may contain spaces, but ends before the next option or variable. */
const inQuotes = String.raw`(?:(?!\s[-$\\])[^"'\0])*`;
const property = new RegExp(
  String.raw`(?<=[\s(]["'])-D[\w.-]+=(?!\\?["'])${inQuotes}|(?<!\w)-D[\w.-]+=(?:\\?["']${inQuotes}|[^\s"';)\0]*)`,
  'g',
);

export const propertiesIn = (code: string, where: string): JavaOption[] =>
  (code.match(property) ?? [])
    .filter((text) => !isStock(text))
    .map((text) => ({ text: text.replace(/\\?["']|\\$/g, ''), where }));

/** Omits the options of zkCli, unless the code also uses them elsewhere. */
function serverPart(code: string): string {
  const rest = code.replace(/CLIENT_JVMFLAGS\+?=("[^"]*"|'[^']*'|[^\s;]*)/g, '');
  return /\$\{?CLIENT_JVMFLAGS/.test(rest) ? code : rest;
}

/** The start files in a directory, other than `read`. One without visible properties yields an empty option. */
export function unreadFiles(confDir: string, read: readonly string[]): JavaOption[] {
  return [...debianFilesIn(confDir), ...startFilesIn(confDir)]
    .filter((file) => !read.map(physical).includes(physical(file)))
    .flatMap((where) => {
      const errors: string[] = [];
      const code = codeOf(where, errors).join(' ').trim();
      return code === '' && errors.length === 0 ? [] : [{ text: '', where }, ...propertiesIn(serverPart(code), where)];
    });
}

export const sourcing = /(^|[;&|(){!]\s*|\b(if|then|else|do|builtin|command)\s+)(\.|source|eval)\s/;
const stockSourcing = /^(\.|source) \S*zkEnv\.sh\S?$/;
export const argumentFile = /(^|\s|(FLAGS|OPTS|OPTIONS)\+?=["']?)(@|-XX:VMOptionsFile=)/;
export const commandAsOption = /(FLAGS|OPTS|OPTIONS)\+?=(.*\s)?"?(\$\(|`)/;

/** True if the line takes options from another file or a command. */
export const loadsOptions = (line: string): boolean =>
  [sourcing, argumentFile, commandAsOption].some((one) => one.test(line));

/** The script itself, its backups, and the scripts for Windows. */
function scriptsIn(binDir: string | undefined, script: 'zkServer' | 'zkCli'): string[] {
  if (binDir === undefined || !existsSync(binDir)) return [];
  return readdirSync(binDir)
    .filter((name) => [`${script}.sh`, `${script}.cmd`, 'zkEnv.cmd'].some((start) => name.startsWith(start)))
    .map((name) => join(binDir, name))
    .filter((file) => lstatSync(file).isFile());
}

/** The script itself, or the copy that the guide makes. Nothing shows that any other was ever run. */
const isInUse = (file: string): boolean => /^\w+\.sh(\.apache)?$/.test(basename(file));

/** Properties that were written into these scripts. */
export const editedScripts = (binDir: string | undefined, script: 'zkServer' | 'zkCli'): JavaOption[] =>
  scriptsIn(binDir, script).flatMap((where) => {
    const lines = codeOf(where);
    const sources = lines.some((line) => sourcing.test(line) && !stockSourcing.test(line));
    const options = [...(sources ? [{ text: '', where }] : []), ...propertiesIn(lines.join(' '), where)];
    return isInUse(where) ? options : options.map((option) => ({ ...option, isShared: true }));
  });

/** Apache's own script derives ZOOCFG only from its second argument. */
const selectsFiles = /(KRB5\w+|ZOOCFGDIR)=|ZOOCFG=(?!.*(\$2|cygpath))|(^|[;&|]\s*|(then|do)\s+)cd\s/;
const variableAsOption = /(JVMFLAGS|JAVA_\w*OPTIONS)\+?=(.*\s)?"?\$\{?(?!\w*(JVMFLAGS|JAVA_\w*OPTIONS))\w/;

/** Describes the edits of Apache's zkServer.sh that may select other data or hide a setting. */
export const opaqueEdits = (binDir: string | undefined): string[] =>
  scriptsIn(binDir, 'zkServer').flatMap((file) => {
    const lines = codeOf(file).map((line) => line.replace(stockSourcing, ''));
    if (basename(file).includes('.cmd') || !lines.join().includes('QuorumPeerMain')) return [];
    const at = lines.findIndex((line) => loadsOptions(line) || selectsFiles.test(line) || variableAsOption.test(line));
    const advice = isInUse(file)
      ? 'move the line to zkEnv.sh'
      : `move the file out of ${binDir}, and only if ZooKeeper was started with it, the line to zkEnv.sh`;
    return at < 0 ? [] : [`${file}:${at + 1} may change settings, and Corral does not run it: ${advice}`];
  });

/** The lines, as `FILE:NUMBER`, in which the script in use chooses another pid file than Apache's own does. */
export const pidFileEdits = (binDir: string | undefined): string[] =>
  scriptsIn(binDir, 'zkServer')
    .filter((file) => isInUse(file) && codeOf(file).join().includes('QuorumPeerMain'))
    .flatMap((file) => codeOf(file).flatMap((line, at) => (otherPidFile.test(line) ? `${file}:${at + 1}` : [])));

const otherPidFile = /\bZOOPIDFILE:?=(?!"?\$ZOO_DATADIR\/zookeeper_server\.pid)/;

/** Variables of Debian's service, Kafka's scripts and Cloudera's. */
export const foreignVariables = ['JAVA_OPTS', 'KAFKA_OPTS', 'EXTRA_ARGS', 'ZOOKEEPER_SERVER_OPTS'];

/** Other Java programs share these variables, so only properties that ZooKeeper may use count. */
export const unreadVariables = (names: readonly string[], variables: Env): JavaOption[] =>
  names
    .flatMap((name) => propertiesIn(variables[name] ?? '', name))
    .filter(({ text }) =>
      /^-D(zookeeper|jute|znode|readonlymode|java\.security)\.|^-Djava\.net\.preferIPv4Stack=/.test(text),
    )
    .map((option) => ({ ...option, isShared: true }));
