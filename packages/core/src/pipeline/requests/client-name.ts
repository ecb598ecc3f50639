// Receives the name that a client gives itself.

import { JuteReader, opcodes, parseClientName } from '@corral/protocol';
import type { Connection } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';

/** Names the connection, once. Returns false if the request is an ordinary one that happens to use the reserved xid. */
export function receiveName(ctx: Context, connection: Connection, opcode: number, body: JuteReader): boolean {
  if (opcode !== opcodes.exists || connection.name !== undefined) return false;
  connection.name = parseClientName(new JuteReader(body.bytes, body.at, body.end).text() ?? '');
  if (connection.name === undefined) return false;
  ctx.host.probe?.labels?.named(connection);
  return true;
}
