// Rendered objects in a form that is short enough to be reviewed, and the same at every run.

import { isDeepStrictEqual } from 'node:util';
import { Document, isCollection, isScalar, visit } from 'yaml';
import { nameOf } from './objects.ts';
import type { Manifest } from './objects.ts';

type Tree = Readonly<Record<string, unknown>>;

/** The objects by name. Secrets are decoded; random parts, checksums and the version are named instead of shown. */
export function steady(objects: readonly Manifest[], version: string): Tree {
  const decoded = (value: string): string =>
    Buffer.from(value, 'base64')
      .toString()
      .replace(/^-----BEGIN (.*?)-----[^]*/, '($1)')
      .replace(/\b\w{32}\b/g, '(random)');
  const entries = objects.map((object) => {
    const data = Object.entries(object.data ?? {}).map(([key, value]) => [
      key,
      object.kind === 'Secret' ? decoded(value) : value,
    ]);
    return [nameOf(object), { ...object, ...(object.data && { data: Object.fromEntries(data) as Tree }) }] as const;
  });
  const text = JSON.stringify(Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1))));
  return JSON.parse(text.replace(/\b[0-9a-f]{64}\b/g, '(sha256)').replaceAll(`:${version}"`, ':(version)"')) as Tree;
}

const isTree = (value: unknown): value is Tree => typeof value === 'object' && value !== null && !Array.isArray(value);

/** The elements of an array, or the lines of a multi-line string. */
const itemsOf = (value: unknown): readonly unknown[] | undefined =>
  Array.isArray(value) ? value : typeof value === 'string' && value.includes('\n') ? value.split('\n') : undefined;

/** Converts an array of named items to an object keyed by name. */
const byName = (value: unknown): unknown =>
  Array.isArray(value) && value.every((item) => isTree(item) && typeof item.name === 'string')
    ? Object.fromEntries((value as Tree[]).map((item) => [String(item.name), item]))
    : value;

/** The differences between two values, with nested single keys joined into one path. Undefined if they are equal. */
export function changes(before: unknown, after: unknown): unknown {
  if (isDeepStrictEqual(before, after)) return undefined;
  if (after === undefined) return '(gone)';
  const [was, is] = [byName(before), byName(after)];
  if (isTree(was) && isTree(is)) {
    const entries = Object.keys({ ...was, ...is }).flatMap((key): [string, unknown][] => {
      const change = changes(was[key], is[key]);
      const inner = isTree(change) ? Object.entries(change) : [];
      if (inner.length === 1) return [[`${key} > ${inner[0][0]}`, inner[0][1]]];
      return change === undefined ? [] : [[key, change]];
    });
    return Object.fromEntries(entries);
  }
  const [old, now] = [itemsOf(before), itemsOf(after)];
  if (old === undefined || now === undefined) return after;
  const without = (some: readonly unknown[], others: readonly unknown[]) =>
    some.filter((item) => !others.some((other) => isDeepStrictEqual(item, other)));
  const sides = Object.entries({ removed: without(old, now), added: without(now, old) });
  return Object.fromEntries(sides.filter(([, items]) => items.length > 0));
}

/** YAML with each short collection on one line. */
export function written(tree: unknown): string {
  const document = new Document(tree, { aliasDuplicateObjects: false });
  visit(document, (_, node, path) => {
    if (isScalar(node) || !isCollection(node) || path.length < 2) return;
    const flat = JSON.stringify(node);
    node.flow = flat.length < 110 && !flat.includes('\\n');
  });
  return document.toString({ lineWidth: 0 });
}
