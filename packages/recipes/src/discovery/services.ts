// Service discovery: instances register as `<base>/<service>/<id>`. Compatible with Curator's ServiceDiscovery.

import { checkOptions, kinds } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { awaitCleanup } from '../kernel/cleanup.ts';
import { aclChecks, checkRecipe, checked, signalOf, withoutSignal } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { childName, join } from '../kernel/paths.ts';
import { retry } from '../kernel/retry.ts';
import { withOutageTimeout } from '../kernel/timeouts.ts';
import { abortable } from '../kernel/waiter.ts';
import { PersistentNode } from '../nodes/persistent-node.ts';
import { encodeInstance } from './instance.ts';
import type { ServiceInstance, PayloadCodec } from './instance.ts';
import { ServiceView } from './service-view.ts';

/** Description of an instance to register. */
export interface InstanceInput<P> {
  /** Name of the service. */
  readonly name: string;
  /**
   * Id of the instance.
   * @default a random UUID
   */
  readonly id?: string;
  /** Host name or IP address. */
  readonly address?: string;
  /** Port on which the instance accepts connections without TLS. */
  readonly port?: number;
  /** Port on which the instance accepts TLS connections. */
  readonly sslPort?: number;
  /** Application data of the instance, stored as JSON. */
  readonly payload?: P;
  /** URI template of the instance, in the format of Curator's `UriSpec`. */
  readonly uriSpec?: unknown;
  /** False keeps the instance out of `pick`. Written only if given, because older Curator versions cannot read it. */
  readonly enabled?: boolean;
}

// Validate leniently, so that `registration.instance` is valid input too: it has nulls and two extra fields.
const port = { ...kinds.port, ...kinds.either(kinds.port, kinds.just(null)) };
const changeable = {
  registeredAt: kinds.anything,
  serviceType: kinds.text,
  address: kinds.either(kinds.text, kinds.just(null)),
  port,
  sslPort: port,
  payload: kinds.anything,
  uriSpec: kinds.anything,
  enabled: kinds.boolean,
};
const inputChecks: Checks<InstanceInput<unknown>> = { name: kinds.text, id: kinds.text, ...changeable };

/** A registered instance of this process, see `register`. */
export class Registration<P> implements AsyncDisposable {
  readonly #node: PersistentNode;
  #instance: ServiceInstance<P>;

  /** @internal */
  constructor(node: PersistentNode, instance: ServiceInstance<P>) {
    this.#node = node;
    this.#instance = instance;
  }

  /** The instance as other processes see it. */
  get instance(): ServiceInstance<P> {
    return this.#instance;
  }

  /** Changes the description of the instance. */
  async update(change: Partial<Omit<InstanceInput<P>, 'name' | 'id'>>, options: CallSignal = {}): Promise<void> {
    const { name, id } = this.#instance;
    checkOptions('update', change, { ...changeable, name: kinds.just(name), id: kinds.just(id) });
    signalOf('update', options)?.throwIfAborted();
    this.#instance = { ...this.#instance, ...change, name, id };
    await this.#node.set(encodeInstance(this.#instance), options);
  }

  /** Unregisters the service instance. */
  close(): Promise<void> {
    return this.#node.close();
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** A registry of services, see `services`. */
export class Services {
  /** Path of the registry. */
  readonly base: string;
  readonly #zk: Client;
  readonly #options: AclOption;

  /** @internal */
  constructor(zk: Client, base: string, options: AclOption = {}) {
    checkRecipe('services', { zk, path: base, options }, aclChecks);
    this.#zk = zk;
    this.base = base;
    this.#options = withoutSignal(options);
  }

  /** Registers an instance until `close`, also across sessions. Resolves when other processes can see it. */
  async register<P = unknown>(input: InstanceInput<P>, options: CallSignal = {}): Promise<Registration<P>> {
    const signal = signalOf('register', options);
    signal?.throwIfAborted();
    checkOptions('an instance', input, inputChecks);
    const instance: ServiceInstance<P> = {
      address: null,
      port: null,
      sslPort: null,
      payload: null,
      uriSpec: null,
      id: this.#zk.clock.uuid(),
      ...input,
      registeredAt: new Date(),
      serviceType: 'DYNAMIC',
    };
    const { name, id } = instance;
    const path = join(join(this.base, childName('a service', name)), childName('the id of an instance', id));
    const node = new PersistentNode(this.#zk, path, encodeInstance(instance), this.#options);
    try {
      await withOutageTimeout(this.#zk, path, signal, (inner) => abortable(node.ready, inner));
    } catch (error) {
      await awaitCleanup(this.#zk, node.abandon(), signal);
      throw error;
    }
    return new Registration(node, instance);
  }

  /** Lists the services that have instances, or had some recently. */
  async names(options: CallSignal = {}): Promise<string[]> {
    const signal = signalOf('names', options);
    const stat = await retry(this.#zk, () => this.#zk.exists(this.base, { signal }), signal);
    return stat === null ? [] : [...(await this.#zk.children(this.base, { signal })).children].sort();
  }

  /** Follows the instances of one service, until `close` or the end of `await using`. */
  of<P = unknown>(name: string, options: { readonly payloads?: PayloadCodec<P> } = {}): ServiceView<P> {
    const { payloads } = checked('of', options, { payloads: kinds.decoder });
    return new ServiceView(this.#zk, join(this.base, childName('a service', name)), payloads);
  }
}

/**
 * A registry where services find each other.
 * @example
 * await using registration = await services(zk, '/services').register({ name: 'billing', address: host, port: 8080 });
 * // elsewhere
 * await using billing = services(zk, '/services').of('billing');
 * const instance = await billing.pick();
 */
export const services = (zk: Client, base: string, options: AclOption = {}): Services =>
  new Services(zk, base, options);
