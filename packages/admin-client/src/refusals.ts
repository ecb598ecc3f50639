// The one place that recognizes what a server says in prose. Apache and earlier releases give no code for these, and
// programs compare the texts, so Corral must keep sending them.

/** Each is anchored, because the response to a word such as `wchp` holds the paths of users. */
const patterns = {
  denied: /^Not auth(orized|enticated)$/,
  'no identity': /^Auth info is missing/,
  'not serving': /^[\w ]*not (currently serving|initialized)/,
  'not whitelisted': /^\w+ is not executed/,
  'unknown command': /^Unknown command/,
  'rate limit': /^Rate limit/,
  'no session': /^there is no such live session$/,
};

export type Refusal = keyof typeof patterns;

/** Classifies the response to a four-letter word, or the field `error` of an admin command. */
export const refusalIn = (text: string | null | undefined): Refusal | undefined =>
  (Object.keys(patterns) as Refusal[]).find((refusal) => patterns[refusal].test(text ?? ''));

/** Takes the message of the change stream, which has a line for each server. */
export const isOutOfSync = (message: string): boolean => message.includes('not in sync with a quorum');

/** The words after `corral` of the command that the `repair` of an obstacle in `vote` advises. */
export const commandInRepair = (repair: string): string | undefined => /`corral (cluster [^`]+)/.exec(repair)?.[1];

/** Takes the response to `srvr`. */
export const isReadOnlyServer = (text: string): boolean => text.includes('READ-ONLY mode');

/** Takes a version, or the response to `srvr`. */
export const isCorral = (version: string): boolean => version.includes('-corral-');
