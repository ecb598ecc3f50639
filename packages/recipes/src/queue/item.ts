// The format of an item. Its name has its id, the due time and the order of delivery. Its data begins with a line of JSON
// about the item, followed by the payload.

import { protectedName } from '../kernel/names.ts';

export interface ItemName {
  readonly name: string;
  /** Priority from 0 to 999; smaller numbers are delivered first. */
  readonly priority: number;
  /** Earliest delivery, in milliseconds since 1970 by the servers' clock; 0 for no delay. */
  readonly due: number;
  readonly sequence: number;
}

export interface Envelope {
  /** Number of deliveries so far. */
  readonly attempts: number;
  /** Deduplication key: no other item with this key is added while this one is queued. */
  readonly key: string | null;
  /** Text of the last error. Earlier releases ignore it, and drop it when they claim the item. */
  readonly error: string | null;
  readonly payload: Uint8Array;
}

const priorityDigits = 3;
const dueDigits = 13;
const pattern = /^_c_[0-9a-f-]{36}-(\d{3})-(\d{13})-(\d{10}|-\d{9,10})$/;
const uuidAt = '_c_'.length;
const uuidLength = 36;
/** The position of a UUID's version. */
const versionAt = 14;
const newline = 10;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export const isPriority = (value: unknown): boolean =>
  Number.isInteger(value) && Number(value) >= 0 && Number(value) <= 999;

/** The part of an item's name between the protected prefix and the sequence number. */
export function itemBase(priority: number, due: number): string {
  return `${String(priority).padStart(priorityDigits, '0')}-${String(Math.ceil(due)).padStart(dueDigits, '0')}-`;
}

export const isItem = (name: string): boolean => pattern.test(name);

/** Returns null if the name is not that of a queue item. */
export function parseItem(name: string): ItemName | null {
  const match = pattern.exec(name);
  if (match === null) return null;
  return { name, priority: Number(match[1]), due: Number(match[2]), sequence: Number(match[3]) | 0 };
}

export const isId = (value: unknown): boolean => typeof value === 'string' && /^[0-9a-f-]{36}$/.test(value);

/** An id is a UUID with the version 8, which tells it from the random part of a name that 0.5.0 or older has written. */
export const newId = (uuid: string): string => `${uuid.slice(0, versionAt)}8${uuid.slice(versionAt + 1)}`;

/** Those releases give all items of a `putAll` the same UUID, so their ids end with the sequence number. */
export function idOf({ name, sequence }: ItemName): string {
  const uuid = name.slice(uuidAt, uuidAt + uuidLength);
  if (uuid[versionAt] === '8') return uuid;
  return newId(uuid.slice(0, -8) + (sequence >>> 0).toString(16).padStart(8, '0'));
}

/** The name, without its sequence number, under which an item joins the end of a shard again. It keeps its id. */
export const renamed = (item: ItemName, due: number): string => protectedName(idOf(item), itemBase(item.priority, due));

export function encodeEnvelope({ attempts, key, error, payload }: Envelope): Uint8Array {
  const head = encoder.encode(JSON.stringify({ attempts, key: key ?? undefined, error: error ?? undefined }));
  const bytes = new Uint8Array(head.length + 1 + payload.length);
  bytes.set(head);
  bytes[head.length] = newline;
  bytes.set(payload, head.length + 1);
  return bytes;
}

/**
 * Data without a valid header was written by another program. All of it counts as payload, and becomes a dead letter if
 * the codec rejects it.
 */
export function decodeEnvelope(data: Uint8Array): Envelope {
  const end = data.indexOf(newline);
  try {
    const head = JSON.parse(decoder.decode(data.subarray(0, end))) as Partial<Envelope>;
    if (Number.isInteger(head.attempts)) {
      const error = typeof head.error === 'string' ? head.error : null;
      return { attempts: head.attempts!, key: head.key ?? null, error, payload: data.subarray(end + 1) };
    }
  } catch {
    // The first line is not a JSON header, so all data is payload.
  }
  return { attempts: 0, key: null, error: null, payload: data };
}

/** Escapes a deduplication key as a node name. */
export const keyName = (key: string): string => `k-${encodeURIComponent(key)}`;
