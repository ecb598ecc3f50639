// The large writes of the heavy load: requests at the limit of jute.maxbuffer, and a transaction at its own limit.

import { openAcl } from '../wire/jute.ts';
import type { Acl, Stat } from '../wire/jute.ts';
import { body, op } from '../wire/wire.ts';
import type { Part } from '../wire/wire.ts';

export const frameMax = 0xfffff;
export const headerBytes = 8;

/** The number of the last write that a node shows, and the node's version. */
export interface Shown {
  readonly step: number;
  readonly version: number;
}

interface Seen {
  readonly text: string;
  readonly stat: Stat;
  readonly acl: readonly Acl[] | null;
}

/** A kind of large writes. They have numbers, and the nodes at `paths` show which one was the last. */
export interface Form {
  readonly name: string;
  readonly paths: readonly string[];
  readonly shown: (seen: Seen) => Shown;
  readonly write: (step: number) => Part;
  /** An oversized write that follows each valid one, and must be rejected. */
  readonly refused?: (step: number) => Part;
  /** Number of times that one write changes each node. Default: 1. */
  readonly repeats?: number;
  readonly credentials?: readonly string[];
}

export const label = (step: number) => `${step}`.padStart(12, '0');
const filled = (step: number, length: number) => Buffer.alloc(length, label(step));
const ofData = ({ text, stat }: Seen): Shown => ({ step: Number(text.slice(0, 12)), version: stat.version });
const inRoot = (name: string, count: number) => Array.from({ length: count }, (_, at) => `/heavy-${name}${at}`);
/** The number of data bytes that bring this request exactly to the frame limit. */
const room = (emptyRecord: Buffer) => frameMax - headerBytes - emptyRecord.length;

/** One node as large as a node can be. */
function largeNode(): Form {
  const [path] = inRoot('large', 1);
  const length = room(body.setData(path, Buffer.alloc(0)));
  return {
    name: 'large node',
    paths: [path],
    shown: ofData,
    write: (step: number) => [op.setData, body.setData(path, filled(step, length))],
  };
}

/** Few large parts in a multi. */
function largeParts(): Form {
  const paths = inRoot('bulk', 4);
  const multi = (data: () => Buffer) => body.multi(paths.map((path) => [op.setData, body.setData(path, data())]));
  const each = Math.floor(room(multi(() => Buffer.alloc(0))) / paths.length);
  return {
    name: 'multi with large parts',
    paths,
    shown: ofData,
    write: (step: number) => [op.multi, multi(() => filled(step, each))],
  };
}

/** As many parts as a multi can have, each of them small. */
function manyParts(): Form {
  const paths = inRoot('part', 20);
  const round = (step: number) => paths.map((path): Part => [op.setData, body.setData(path, Buffer.from(label(step)))]);
  const bytes = body.multi(round(0)).length - body.multi([]).length;
  const repeats = Math.floor(room(body.multi([])) / bytes);
  return {
    name: 'multi with many parts',
    paths,
    shown: ofData,
    repeats,
    write: (step: number) => [op.multi, body.multi(Array.from({ length: repeats }, () => round(step)).flat())],
  };
}

/** The longest ACL that fits in a request. */
function longAcl(): Form {
  const [path] = inRoot('acl', 1);
  const entry = (step: number, at: number) => ({
    perms: 1,
    scheme: 'digest',
    id: `u${label(step)}-${at}:${'x'.repeat(1000)}`,
  });
  const list = (step: number, count: number) => [
    ...openAcl,
    ...Array.from({ length: count }, (_, at) => entry(step, at + 1000)),
  ];
  const one = body.setAcl(path, list(0, 1)).length - body.setAcl(path, list(0, 0)).length;
  const count = Math.floor(room(body.setAcl(path, list(0, 0))) / one);
  return {
    name: 'long ACL',
    paths: [path],
    shown: ({ stat, acl }) => ({
      step: Number(acl?.[1]?.id?.slice(1, 13) ?? 0),
      version: stat.aversion,
    }),
    write: (step: number) => [op.setAcl, body.setAcl(path, list(step, count))],
  };
}

/** A short request that becomes a long transaction: every `auth` entry stands for all identities of the connection. */
function multipliedAcl(): Form {
  const [mark] = inRoot('auth', 1);
  const acl = [...openAcl, { perms: 31, scheme: 'auth', id: '' }];
  const temporary = (count: number) => Array.from({ length: count }, (_, at) => `${mark}/n${at}`);
  const creates = (count: number) => temporary(count).map((path): Part => [op.create, body.create(path, null, 0, acl)]);
  const deletes = (count: number) => temporary(count).map((path): Part => [op.delete, body.pathVersion(path, 0)]);
  const set = (step: number): Part => [op.setData, body.setData(mark, Buffer.from(label(step)))];
  return {
    name: 'multiplied ACL',
    paths: [mark],
    shown: ofData,
    credentials: Array.from({ length: 50 }, (_, at) => `user${at}:secret`),
    // 2 MB are the limit; one list is about 2.4 kB.
    write: (step: number) => [op.multi, body.multi([set(step), ...(step % 2 === 1 ? creates(750) : deletes(750))])],
    refused: (step: number) => [
      op.multi,
      body.multi([set(step + 1), ...(step % 2 === 1 ? deletes(750) : []), ...creates(950)]),
    ],
  };
}

export const forms: readonly (() => Form)[] = [largeNode, largeParts, manyParts, longAcl, multipliedAcl];
