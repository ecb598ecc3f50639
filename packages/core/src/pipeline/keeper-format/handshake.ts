// ClickHouse's variants of the ConnectRequest, which it selects with the protocol version.

import { keeper } from '@corral/protocol';
import type { Infer, JuteReader, records } from '@corral/protocol';

/** The protocol version that ClickHouse sends if its setting `pass_opentelemetry_tracing_context` is on. */
const tracingVersion = 12;

/** Reads a ConnectRequest. For an unsupported variant, returns the name of the ClickHouse setting that selects it. */
export function readConnectRequest(
  body: JuteReader,
  hasExtensions: boolean,
): Infer<typeof records.connectRequest> | string {
  const protocolVersion = body.int();
  if (protocolVersion === tracingVersion) return 'pass_opentelemetry_tracing_context';
  if (protocolVersion === keeper.xid64Version) {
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
