// Four-letter words: a client sends four ASCII bytes instead of a frame, receives text, and is disconnected. This file
// matches and authorizes them; format.ts has the output.
//
// `4lw.commands.whitelist` works as in Apache. Without it, cheap read-only words that reveal no clients are open to
// all, and the rest only to local callers. `stat` shows a remote caller only its own connection, and no word names
// a node that its caller may not list.

import { notServingText } from '@corral/admin-client';
import type { Identity } from '@corral/core';
import { isLocalCaller } from '@corral/platform';
import { formatSessionId } from '@corral/protocol';
import type { ServerStatus } from '../status/server-status.ts';
import type { Names } from '../metrics/source.ts';
import { allNames, isWhitelisted } from '../status/shown-names.ts';
import * as text from './format.ts';
import { portFields, vote } from '../status/vote-status.ts';

export interface Call {
  /** IP address and port of the client that sent the four-letter word. */
  readonly callerAddress: string;
  /** Those of its address and its certificate. */
  readonly identities?: readonly Identity[] | undefined;
  /** The eight-byte argument of stmk, if it was sent. */
  readonly argument?: Uint8Array;
}

interface Word {
  readonly audience: 'everyone' | 'local';
  /** If true, the word is also answered while the server is not serving clients. */
  readonly always: boolean;
  readonly render: (facts: ServerStatus, call: Call, mayShowClients: boolean) => Iterable<string>;
}

const everyone = (render: Word['render']): Word => ({ audience: 'everyone', always: false, render });
const local = (render: Word['render']): Word => ({ audience: 'local', always: false, render });
const always = (word: Word): Word => ({ ...word, always: true });

/** For a word that names nodes. */
const naming =
  (word: string, render: (facts: ServerStatus, names: Names) => Iterable<string>): Word['render'] =>
  (facts, { identities = [] }) =>
    render(facts, isWhitelisted(facts.config, word) ? allNames : facts.namesOf(identities));

const words = {
  conf: everyone(text.conf),
  cons: local(text.cons),
  crst: local((facts) => {
    facts.resetConnectionStats();
    return ['Connection stats reset.\n'];
  }),
  dirs: everyone(text.dirs),
  dump: local(naming('dump', text.dump)),
  envi: always(everyone(text.envi)),
  gtmk: always(local((facts) => [String(facts.traceMask())])),
  hash: everyone(text.hash),
  isro: always(everyone((facts) => [!facts.serving().serving ? 'null' : facts.mode() === 'read-only' ? 'ro' : 'rw'])),
  mntr: everyone(naming('mntr', text.mntr)),
  /** A Corral extension that lists client names. Adding them to `cons` would break its parsers. */
  name: local(clientNames),
  ruok: always(everyone(() => ['imok'])),
  srst: local((facts) => {
    facts.resetServerStats();
    facts.metrics.reset();
    return ['Server stats reset.\n'];
  }),
  srvr: everyone(text.srvr),
  stat: everyone((facts, call, mayShowClients) => text.stat(facts, mayShowClients ? undefined : call.callerAddress)),
  stmk: always(local(setTraceMask)),
  /** A Corral extension: reports whether this member can vote, and why it has no quorum. */
  vote: always(everyone(voteText)),
  wchc: local(naming('wchc', text.wchc)),
  wchp: local(naming('wchp', text.wchp)),
  wchs: everyone(text.wchs),
  /** Bytes that telnet sends when it is interrupted. The connection is closed without an answer. */
  telnetClose: always(everyone(() => [])),
} satisfies Record<string, Word>;

export type FourLetterWord = keyof typeof words;

export const wordNames: readonly string[] = Object.keys(words).filter((name) => name !== 'telnetClose');

/** The words that an audience may use when there is no whitelist. */
export const wordsFor = (audience: Word['audience']): string[] =>
  wordNames.filter((name) => words[name as FourLetterWord].audience === audience);

const telnetClose = 0xfff4fffd;

const codeOf = (name: string): number =>
  ((name.charCodeAt(0) << 24) | (name.charCodeAt(1) << 16) | (name.charCodeAt(2) << 8) | name.charCodeAt(3)) >>> 0;

const wordsByCode: ReadonlyMap<number, FourLetterWord> = new Map(
  (Object.keys(words) as FourLetterWord[]).map((name) => [name === 'telnetClose' ? telnetClose : codeOf(name), name]),
);

/** The four-letter word at offset `start`; undefined if the bytes are none, and so are a frame length. */
export function matchFourLetterWord(bytes: Uint8Array, start: number): FourLetterWord | undefined {
  if (bytes.length - start < 4) return undefined;
  const [a = 0, b = 0, c = 0, d = 0] = bytes.subarray(start, start + 4);
  return wordsByCode.get(((a << 24) | (b << 16) | (c << 8) | d) >>> 0);
}

/** Bytes to wait for after the word before it is answered. */
export const argumentBytesOf = (word: FourLetterWord): number => (word === 'stmk' ? 8 : 0);

/** Yields the response in chunks, so that the caller can apply backpressure. It may be empty. */
export function* answerFourLetterWord(word: FourLetterWord, facts: ServerStatus, call: Call): Generator<string> {
  const row: Word = words[word];
  const whitelist = facts.config.fourLetterWhitelist;
  const isLocal = isLocalCaller(hostOf(call.callerAddress), facts.config);
  if (!isEnabled(word, facts, isLocal)) {
    yield `${word} is not executed because it is not in the whitelist.\n`;
    // Otherwise the CLI would have to guess where a password may go.
    if (word === 'vote') yield `${JSON.stringify(portFields(facts))}\n`;
    return;
  }
  if (!row.always && !facts.serving().serving) {
    yield `${notServingText(facts.serving())}\n`;
    return;
  }
  yield* inPieces(row.render(facts, call, isLocal || whitelist !== undefined));
}

function isEnabled(word: FourLetterWord, facts: ServerStatus, isLocal: boolean): boolean {
  const { fourLetterWhitelist, readOnlyModeEnabled } = facts.config;
  if (word === 'telnetClose' || word === 'srvr') return true;
  if (fourLetterWhitelist === undefined) return words[word].audience === 'everyone' || isLocal;
  if (word === 'name' && fourLetterWhitelist.includes('cons')) return true;
  if (word === 'isro' && readOnlyModeEnabled) return true;
  return isWhitelisted(facts.config, word);
}

/** A whitelist without `conf` keeps the settings private, so `vote` leaves them out. */
function voteText(facts: ServerStatus): string[] {
  const answer = vote(facts);
  const check = 'self_check' in answer && !isEnabled('conf', facts, false) ? answer.self_check : undefined;
  return [`${JSON.stringify({ ...answer, ...(check && { self_check: { ...check, settings: {} } }) })}\n`];
}

function* clientNames(facts: ServerStatus): Generator<string> {
  for (const { sessionId, name } of facts.connections())
    if (name !== undefined) yield `${formatSessionId(sessionId)}\t${name}\n`;
}

function setTraceMask(facts: ServerStatus, call: Call): string[] {
  if (call.argument === undefined || call.argument.length < 8) return [];
  const view = new DataView(call.argument.buffer, call.argument.byteOffset, 8);
  facts.setTraceMask(view.getBigInt64(0));
  return [String(facts.traceMask())];
}

const pieceLength = 16384;

function* inPieces(lines: Iterable<string>): Generator<string> {
  let piece = '';
  for (const line of lines) {
    piece += line;
    if (piece.length < pieceLength) continue;
    yield piece;
    piece = '';
  }
  if (piece !== '') yield piece;
}

/** `127.0.0.1:53852` or `[::1]:53852` without the port. */
export const hostOf = (address: string): string => address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
