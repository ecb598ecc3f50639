// JSON as the AdminServer prints it: indented the way Apache's is (scripts grep for `"error" : null`), keys in the
// order given, and 64-bit numbers exact, which JSON.stringify cannot do.

import type { AdminAnswers, AdminCommandName } from '@corral/protocol';

export type Json =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly Json[]
  | { readonly [key: string]: Json }
  /** An object with arbitrary keys: a Map keeps their order and has no special names such as __proto__. */
  | ReadonlyMap<string, Json>
  | LongMap;

/** A map of lists that is iterated while it is written, because it may have a million keys. */
export class LongMap {
  readonly pieces: (indent: string) => Iterable<string>;

  constructor(pieces: (indent: string) => Iterable<string>) {
    this.pieces = pieces;
  }

  /** `key` and `item` must return JSON text. */
  static of<K, T>(rows: Rows<K, T>, key: (key: K) => string, item: (item: T) => string): LongMap {
    return new LongMap((indent) => longMapPieces(rows, key, item, indent));
  }
}

/** Caches the last result, since thousands of consecutive paths may belong to one session. */
export function repeating<T>(text: (of: T) => string): (of: T) => string {
  let last: T | undefined;
  let lastText = '';
  return (of) => {
    if (of !== last) lastText = text((last = of));
    return lastText;
  };
}

type Rows<K, T> = Iterable<readonly [K, Iterable<T>]>;

/** The fields of an admin command's JSON response, printed in insertion order. */
export type Fields = Readonly<Record<string, Json>>;

/** The response to a command, or an error. Objects with dynamic keys may be given as maps. */
export type Answer<Name extends AdminCommandName> =
  | { readonly [Field in keyof AdminAnswers[Name]]: AdminAnswers[Name][Field] | Mapped<AdminAnswers[Name][Field]> }
  | { readonly error: string };

export interface Call {
  readonly query: Readonly<Record<string, string>>;
  /** Describes the change for the audit log. */
  readonly describe: (detail: string) => void;
}

type Mapped<Value> = string extends keyof Value ? LongMap | ReadonlyMap<string, Value[string & keyof Value]> : never;

export const renderJson = (value: Json): string => [...jsonPieces(value)].join('');

/** Serializes a value to JSON piece by piece, so that a large response can be streamed. */
export function* jsonPieces(value: Json, indent = ''): Generator<string> {
  if (isArray(value)) yield* listPieces(value, indent);
  else if (value instanceof LongMap) yield* value.pieces(indent);
  else if (typeof value !== 'object' || value === null) yield scalar(value);
  else yield* objectPieces(isMap(value) ? value : Object.entries(value), indent);
}

function scalar(value: null | boolean | number | bigint | string): string {
  if (typeof value === 'number') return Number.isFinite(value) ? String(value) : 'null';
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}

function* listPieces(items: Iterable<Json>, indent: string): Generator<string> {
  let before = '[ ';
  for (const item of items) {
    yield before;
    yield* jsonPieces(item, indent);
    before = ', ';
  }
  yield before === ', ' ? ' ]' : '[ ]';
}

function* objectPieces(entries: Iterable<readonly [string, Json]>, indent: string): Generator<string> {
  const deeper = `${indent}  `;
  let before = '{\n';
  for (const [key, value] of entries) {
    yield `${before}${deeper}${JSON.stringify(key)} : `;
    yield* jsonPieces(value, deeper);
    before = ',\n';
  }
  yield before === ',\n' ? `\n${indent}}` : '{ }';
}

/** Items are batched to this length, because yielding each one would cost more than formatting it. */
const pieceLength = 4096;

function* longMapPieces<K, T>(
  rows: Rows<K, T>,
  keyText: (key: K) => string,
  itemText: (item: T) => string,
  indent: string,
): Generator<string> {
  const deeper = `${indent}  `;
  let piece = '';
  let before = '{\n';
  for (const [key, items] of rows) {
    piece += `${before}${deeper}${keyText(key)} : `;
    before = '[ ';
    for (const item of items) {
      piece += before + itemText(item);
      before = ', ';
      if (piece.length < pieceLength) continue;
      yield piece;
      piece = '';
    }
    piece += before === ', ' ? ' ]' : '[ ]';
    before = ',\n';
  }
  yield piece + (before === ',\n' ? `\n${indent}}` : '{ }');
}

const isArray = (value: Json): value is readonly Json[] => Array.isArray(value);
const isMap = (value: Json): value is ReadonlyMap<string, Json> => value instanceof Map;
