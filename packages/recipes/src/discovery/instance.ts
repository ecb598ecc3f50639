// The format of Curator's JsonInstanceSerializer: the same fields in the same order, null for missing ones. If the payload is
// a Java object, Curator adds the name of its class as `@class`.

import type { Codec } from '@corral/client/core';

/** A registered instance of a service, with the fields of Curator's ServiceInstance. */
export interface ServiceInstance<P = unknown> {
  /** Name of the service. */
  readonly name: string;
  /** Id of the instance. */
  readonly id: string;
  /** Host name or IP address. */
  readonly address: string | null;
  /** Port on which the instance accepts connections without TLS. */
  readonly port: number | null;
  /** Port on which the instance accepts TLS connections. */
  readonly sslPort: number | null;
  /** Application data that the instance was registered with. */
  readonly payload: P | null;
  /** When the instance was registered, by the clock of the process that registered it. */
  readonly registeredAt: Date;
  /** Curator's type of the registration; `DYNAMIC` for instances that end with their session. */
  readonly serviceType: 'DYNAMIC' | 'STATIC' | 'PERMANENT' | 'DYNAMIC_SEQUENTIAL';
  /** URI template of the instance, in the format of Curator's `UriSpec`. */
  readonly uriSpec: unknown;
  /** True if the instance accepts requests; absent if it was registered without this field. */
  readonly enabled?: boolean;
}

/** Decodes and validates instance payloads, for example the client's `json(schema)`. */
export type PayloadCodec<P> = Pick<Codec<P>, 'decode'>;

export function encodeInstance(instance: ServiceInstance): string {
  const { name, id, address, port, sslPort, payload, registeredAt, serviceType, uriSpec, enabled } = instance;
  const registrationTimeUTC = registeredAt.getTime();
  const fields = { name, id, address, port, sslPort, payload, registrationTimeUTC, serviceType, uriSpec };
  return JSON.stringify(enabled === undefined ? fields : { ...fields, enabled });
}

/** Decodes a service instance from node data. Returns null if the data or its payload is invalid. */
export async function decodeInstance<P>(
  data: Uint8Array,
  payloads?: PayloadCodec<P>,
): Promise<ServiceInstance<P> | null> {
  try {
    const fields = JSON.parse(new TextDecoder().decode(data)) as Record<string, unknown>;
    if (typeof fields['name'] !== 'string' || typeof fields['id'] !== 'string') return null;
    const { payload } = fields;
    const checked =
      payloads === undefined || payload === null || payload === undefined
        ? payload
        : await payloads.decode(new TextEncoder().encode(JSON.stringify(payload)));
    return {
      name: fields['name'],
      id: fields['id'],
      address: typeof fields['address'] === 'string' ? fields['address'] : null,
      port: typeof fields['port'] === 'number' ? fields['port'] : null,
      sslPort: typeof fields['sslPort'] === 'number' ? fields['sslPort'] : null,
      payload: (checked ?? null) as P | null,
      registeredAt: new Date(Number(fields['registrationTimeUTC'] ?? 0)),
      serviceType: (fields['serviceType'] ?? 'DYNAMIC') as ServiceInstance['serviceType'],
      uriSpec: fields['uriSpec'] ?? null,
      ...(typeof fields['enabled'] === 'boolean' ? { enabled: fields['enabled'] } : {}),
    };
  } catch {
    return null;
  }
}
