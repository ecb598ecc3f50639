// Reads a registration of Curator, Spring Cloud or Dubbo. The console shares it through an unpublished entry.

import { decodeProvider, dubboClass, fromDubbo } from './dubbo.ts';
import { classOf, decodeInstance } from './instance.ts';
import type { ServiceInstance } from './instance.ts';
import { fromSpring, springClass } from './spring.ts';

/** Adds the fields that follow from the payload of Spring or Dubbo. */
export function fromStored(stored: ServiceInstance): ServiceInstance {
  const payloadClass = classOf(stored.payload);
  if (payloadClass === springClass) return fromSpring(stored);
  return payloadClass === dubboClass ? fromDubbo(stored) : stored;
}

/** The instance that a node registers, by its data or its name. Null for any other node. */
export function decodeRegistration(name: string, data: Uint8Array, createdAt: Date): ServiceInstance | null {
  const stored = decodeInstance(data);
  return stored === null ? decodeProvider(name, createdAt) : fromStored(stored);
}
