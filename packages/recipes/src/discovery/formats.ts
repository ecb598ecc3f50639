// Prepares a registration in its format, and warns of one that the Java readers of its service cannot use.

import { ZkError, warnOnce } from '@corral/client/core';
import type { Client, Stat } from '@corral/client/core';
import { join } from '../kernel/paths.ts';
import { SharedState } from '../kernel/shared-state.ts';
import { abortable } from '../kernel/waiter.ts';
import { dubboClass } from './dubbo.ts';
import { classOf, decodeInstance } from './instance.ts';
import type { ServiceInstance } from './instance.ts';
import { springClass, toSpring } from './spring.ts';

/** The instance to store for a description. Throws a TypeError if its format cannot hold it. */
export function toStored(described: ServiceInstance): ServiceInstance {
  const { format, metadata, payload } = described;
  if (format === 'spring') return toSpring(described);
  // A copy of an instance that Dubbo has registered is complete.
  if (format === 'dubbo' && classOf(payload) === dubboClass) return described;
  if (format === 'dubbo')
    throw new TypeError("the format 'dubbo' can only be read: register with 'curator' or 'spring'");
  if (metadata !== undefined) throw new TypeError("metadata needs format: 'spring'; other instances have a payload");
  return described;
}

/** Keeps the reads linear when a large service starts. */
const sampleMax = 32;

/** A client's last sample of a service. */
class Sample implements Disposable {
  cversion = 0;
  /** Of the whole service, if that was too large to read. */
  count = 0;
  classes: ReadonlySet<string> = new Set();
  /** The samples that are being taken, for concurrent registrations. Each scope has its own timeout. */
  readonly pending = new Map<Client, Promise<void>>();

  [Symbol.dispose](): void {
    this.count = 0;
  }

  /** It stands for the service until as many instances have come or gone as there were. */
  holdsFor({ cversion }: Stat): boolean {
    return (cversion - this.cversion) >>> 0 < this.count;
  }
}

const samples = new SharedState<Sample>(16);

/** The Java payload classes of a service's instances, as far as this client may read them. */
export async function payloadClassesIn(zk: Client, dir: string, signal?: AbortSignal): Promise<ReadonlySet<string>> {
  using borrowed = samples.borrow(zk, zk.fullPath(dir), () => new Sample());
  const last = borrowed.state;
  const stat = last.count > 0 ? await zk.exists(dir, { signal }).catch(skipUnreadable) : null;
  if (stat !== null && last.holdsFor(stat)) return last.classes;

  const taking = last.pending.get(zk) ?? takeSample(zk, dir, last).finally(() => last.pending.delete(zk));
  last.pending.set(zk, taking);
  await abortable(taking, signal);
  return last.classes;
}

async function takeSample(zk: Client, dir: string, sample: Sample): Promise<void> {
  const listing = await zk.children(dir).catch(skipUnreadable);
  const names = listing?.children ?? [];
  sample.classes = await classesAmong(zk, dir, names);
  sample.cversion = listing?.stat.cversion ?? 0;
  sample.count = names.length > sampleMax ? names.length : 0;
}

async function classesAmong(zk: Client, dir: string, names: readonly string[]): Promise<Set<string>> {
  const stride = Math.ceil(names.length / sampleMax);
  const sample = names.filter((_, at) => at % stride === 0);
  const nodes = await Promise.all(sample.map((name) => zk.get(join(dir, name)).catch(skipUnreadable)));
  const classes = nodes.flatMap((node) => (node && classOf(decodeInstance(node.data)?.payload)) ?? []);
  // A reader of Java's maps also reads an object without a class.
  return new Set(classes.filter((name) => !name.startsWith('java.util.')));
}

function skipUnreadable(error: unknown): null {
  if (ZkError.is(error, 'NoNode') || ZkError.is(error, 'NoAuth')) return null;
  throw error;
}

export function warnOfConflicts(dir: string, stored: ServiceInstance, classes: ReadonlySet<string>): void {
  for (const expected of classes) {
    const conflict = conflictOf(stored, expected);
    if (conflict !== null) warnOnce(`${dir} has ${conflict}`);
  }
}

function conflictOf({ payload, uriSpec, port, sslPort }: ServiceInstance, expected: string): string | null {
  const hasClass = classOf(payload) === expected;
  if (expected === dubboClass)
    return hasClass
      ? null
      : "instances in the format 'dubbo', whose consumers fail on any other: register under another name or base";
  const isReadable = hasClass || payload === null;
  if (expected === springClass)
    return isReadable && uriSpec !== null && (sslPort ?? port) !== null
      ? null
      : "Spring Cloud instances, and this registration can break their discovery: register with format: 'spring'";
  return isReadable
    ? null
    : `instances whose Java readers may fail on this payload: use Curator's format, with "@class": "${expected}"`;
}
