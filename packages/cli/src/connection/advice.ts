// Makes a suggested command reach the same servers with the same identity. It never contains a password.

import { shellQuote } from '@corral/text';
import type { Target } from './target.ts';

const urlLogin = /(?<=:\/\/)[^/]*@/;
const tlsUrl = /^zks(\+srv)?:\/\/|[?&]tls=(1|true)\b/;

/** The options that select the connection of `target`. */
export const connectionFlags = ({ context, server, isServerNamed }: Target): string[] => [
  ...(context === undefined ? [] : ['--context', context]),
  ...(isServerNamed === true ? ['-s', server.replace(urlLogin, '')] : []),
];

/** The options that select `addresses` with the certificates of `target`, which --server alone would drop. */
export const flagsForServers = (target: Target, addresses: readonly string[]): string[] => [
  ...connectionFlags({ ...target, isServerNamed: false }),
  '--server',
  `${tlsUrl.test(target.server) ? 'zks://' : ''}${addresses.join()}`,
];

export const commandText = (words: readonly string[]): string => words.map(shellQuote).join(' ');

/** A line to print after suggested commands, if they lack a login that this command line has. */
export function loginReminder(target: Target, namesServers = target.isServerNamed === true): string[] {
  if (target.isAuthNamed === true) return ['Printed commands omit --auth: add yours.'];
  return namesServers && urlLogin.test(target.server)
    ? ['Printed commands omit the login in --server: add yours.']
    : [];
}

/** A text, and the words after `corral` of each command in it that connects to a server but names none. */
export interface Advice {
  readonly advice: string;
  readonly commands?: readonly string[] | undefined;
}

/** The --context and --server that the user has typed; empty if there are none. */
function typedFlags(target: Target | undefined): string {
  if (target === undefined) return '';
  const context = target.isContextNamed === true ? target.context : undefined;
  return commandText(connectionFlags({ ...target, context }));
}

/**
 * Adds the typed connection to the commands of a fixed sentence of ours. A path, value or name can look like a command,
 * so a text that may quote one takes `connectionReminder` instead.
 */
export const withConnection = (advice: Advice, target: Target | undefined): string =>
  withFlags(advice, typedFlags(target));

export function withFlags({ advice, commands = [] }: Advice, flags: string): string {
  if (flags === '') return advice;
  return commands.reduce((text, words) => text.replaceAll(`corral ${words}`, (found) => `${found} ${flags}`), advice);
}

/** A line to print after the text, if it names one of its commands. */
export function connectionReminder({ advice, commands = [] }: Advice, target: Target | undefined): string[] {
  const flags = typedFlags(target);
  if (flags === '' || !commands.some((words) => advice.includes(`corral ${words}`))) return [];
  return [`to reach the same servers, give further commands ${flags}`];
}
