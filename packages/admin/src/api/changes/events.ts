// The events of the change stream as text. docs/guide/develop/changes.md describes them.

import { accessPath } from '@corral/core';
import type { CreateTxn, DeleteTxn, SetAclTxn, SetDataTxn } from '@corral/core';
import type { Gap } from '@corral/history';
import { formatZxid, opcodes } from '@corral/protocol';
import { contentJson } from '../common/values.ts';
import { positionText } from './position.ts';
import type { Position } from './position.ts';

export type Format = 'sse' | 'ndjson';
export type NodeChange = CreateTxn | SetDataTxn | SetAclTxn | DeleteTxn;

const resets = {
  sessionEnd: 'a session ended, and the log does not list its ephemeral nodes',
  access: 'permissions have changed, or the server cannot tell whether the caller could read a changed node',
} as const;
export type ResetReason = keyof typeof resets;

/** The last event of a stream that cannot continue from its position. */
export type Ending =
  | {
      readonly type: 'compacted';
      readonly oldest: string;
      readonly detail: string;
      readonly gap?: Record<keyof Gap, string>;
    }
  | { readonly type: 'reset'; readonly reason: 'history'; readonly detail: string };

function eventText(format: Format, type: string, at: Position, fields: string): string {
  const position = positionText(at);
  const json = `{"type":"${type}","position":"${position}","zxid":"${formatZxid(at.zxid)}",${fields}}`;
  return format === 'sse' ? `event: ${type}\nid: ${position}\ndata: ${json}\n\n` : `${json}\n`;
}

export const txnText = (format: Format, at: Position, changes: readonly string[]): string =>
  eventText(format, 'txn', at, `"time":${at.time},"changes":[${changes.join()}]`);

export const progressText = (format: Format, at: Position, isCaughtUp: boolean): string =>
  eventText(format, 'progress', at, `"caughtUp":${isCaughtUp}`);

export const resetText = (format: Format, at: Position, reason: ResetReason): string =>
  eventText(format, 'reset', at, `"reason":"${reason}","detail":"${resets[reason]}"`);

/** Formats a stream's final error. It has no event id, so a reconnecting browser gets it again and skips no gap. */
export const endingText = (format: Format, ending: Ending): string =>
  format === 'sse' ? `event: ${ending.type}\ndata: ${JSON.stringify(ending)}\n\n` : `${JSON.stringify(ending)}\n`;

function kindOf({ code, ephemeral }: CreateTxn): string {
  if (code === opcodes.createContainer) return 'container';
  return code === opcodes.createTTL ? 'ttl' : ephemeral ? 'ephemeral' : 'persistent';
}

/** One change as JSON. The access rules are always withheld, because they contain password hashes. */
export function changeText(change: NodeChange, isReadable: boolean): string {
  const head = `{"op":"${change.kind}","path":${JSON.stringify(change.path)}`;
  if (change.kind === 'delete' || change.kind === 'setAcl') return `${head}}`;
  if (!isReadable || change.path === accessPath) return `${head},"withheld":true}`;
  const { data, encoding } = contentJson(change.data, false);
  const version = change.kind === 'create' ? `"version":0,"kind":"${kindOf(change)}"` : `"version":${change.version}`;
  return `${head},"data":${JSON.stringify(data)},"encoding":"${encoding}",${version}}`;
}
