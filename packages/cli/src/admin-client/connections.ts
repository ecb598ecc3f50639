// Parses the response to the four-letter word `cons` or the AdminServer command `connections`.

import { hexOf, objectsIn, textOf } from '@corral/admin-client';
import type { Answer } from '@corral/admin-client';
import type { AdminConnection } from '@corral/protocol';
import type { WordAnswer } from './four-letter.ts';

export interface Connection {
  readonly server: string;
  readonly client: string;
  readonly session: string | null;
  readonly timeoutMs: number | null;
  readonly received: number;
  readonly sent: number;
  readonly queued: number;
  readonly lastOp: string | null;
  readonly maxLatencyMs: number | null;
  /** The name that the client gave itself. */
  readonly name: string | null;
}

export function connectionsOf({ server, text, json }: WordAnswer): Connection[] {
  if (json !== null) {
    const { connections, secure_connections: secure }: Answer<'connections'> = json;
    return [connections, secure].flatMap(objectsIn<keyof AdminConnection>).map((one) => ({
      server,
      client: textOf(one.remote_socket_address) ?? 'unknown',
      session: hexOf(one.session_id),
      timeoutMs: Number(one.session_timeout) || 0,
      received: Number(one.packets_received) || 0,
      sent: Number(one.packets_sent) || 0,
      queued: Number(one.outstanding_requests) || 0,
      lastOp: textOf(one.last_operation),
      maxLatencyMs: one.max_latency === undefined ? null : Number(one.max_latency) || 0,
      name: textOf(one.client_name),
    }));
  }
  return [...text!.matchAll(/^ *\/(\S+?)\[\d+\]\((.*)\)$/gm)].map(([, client, fields]) => {
    const value = new Map(fields.split(',').map((field) => field.split('=', 2) as [string, string]));
    const number = (name: string): number => Number(value.get(name)) || 0;
    return {
      server,
      client,
      session: hexOf(value.get('sid')),
      timeoutMs: value.has('to') ? number('to') : null,
      received: number('recved'),
      sent: number('sent'),
      queued: number('queued'),
      lastOp: value.get('lop') ?? null,
      maxLatencyMs: value.has('maxlat') ? number('maxlat') : null,
      name: null,
    };
  });
}
