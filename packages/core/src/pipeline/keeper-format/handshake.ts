// ClickHouse's variants of the ConnectRequest, which it selects with the protocol version.

import { intAt } from '@corral/protocol';
import type { Infer, JuteReader, records } from '@corral/protocol';

/** With `use_xid_64`. A flag for compression follows the version. */
export const xid64Version = 11;
/** With `pass_opentelemetry_tracing_context`. */
const tracingVersion = 12;
const plainRequestBytes = 45;

/** ClickHouse does not count its compression flag in the length of the ConnectRequest at bytes[at, end). */
export const uncountedBytes = (bytes: Uint8Array, at: number, end: number): number =>
  end - at >= 8 && intAt(bytes, at) === plainRequestBytes && intAt(bytes, at + 4) === xid64Version ? 1 : 0;

/** Reads a ConnectRequest. For an unsupported variant, returns the name of the ClickHouse setting that selects it. */
export function readConnectRequest(
  body: JuteReader,
  hasExtensions: boolean,
): Infer<typeof records.connectRequest> | string {
  const protocolVersion = body.int();
  if (protocolVersion === tracingVersion) return 'pass_opentelemetry_tracing_context';
  if (protocolVersion === xid64Version) {
    if (!hasExtensions) return 'use_xid_64';
    if (body.bool()) return 'use_compression';
  }
  return {
    protocolVersion,
    lastZxidSeen: body.long(),
    timeOut: body.int(),
    sessionId: body.long(),
    passwd: body.view(),
  };
}
