// Collects the facts of the diagnosis for `corral console`. It writes nothing, and asks only the servers of the context.

import { setTimeout as sleep } from 'node:timers/promises';
import { askServer } from '@corral/admin-client';
import { isOpenToAll, laggingMembers, withoutNamespaces } from '@corral/doctor';
import type { Inquiry, LiveFacts } from '@corral/doctor';
import { queryTimeoutMs } from '../../connection/servers.ts';
import { probeAdminPorts } from '../doctor/admin-ports.ts';
import type { Link } from './link.ts';
import type { Surveyed } from './survey.ts';

/** A port that drops packets delays the page, so a probe is reused for this many times as long as it took. */
const probeReuse = 10;

type Probes = NonNullable<LiveFacts['adminPorts']>;

export class Diagnosis {
  readonly #link: Link;
  readonly #inquiry: Inquiry;
  readonly #facts = new WeakMap<Surveyed, Promise<LiveFacts>>();
  #probes: Promise<Probes> | undefined;

  constructor(link: Link, inquiry: Inquiry) {
    this.#link = link;
    this.#inquiry = inquiry;
  }

  /** Asks once for each survey. */
  factsOf(surveyed: Surveyed): Promise<LiveFacts> {
    if (!this.#facts.has(surveyed)) this.#facts.set(surveyed, this.#collect(surveyed));
    return this.#facts.get(surveyed)!;
  }

  async #collect({ status, answers, problem }: Surveyed): Promise<LiveFacts> {
    const endpoints = new Map(answers.map(({ address, endpoint }) => [address, endpoint]));
    const [{ reports, resolved }, lagging, isRootOpen] = await Promise.all([
      this.#inquiry.reports(status, endpoints),
      laggingMembers(status, ({ address }) => askServer(endpoints.get(address)!, queryTimeoutMs)),
      problem === null
        ? Promise.race([this.#isRootOpen(), sleep(queryTimeoutMs, undefined, { ref: false })])
        : undefined,
    ]);
    const began = performance.now();
    // Without a target, no server was asked, so none is probed.
    this.#probes ??= probeAdminPorts(reports, endpoints, this.#link.target!).finally(() =>
      setTimeout(() => (this.#probes = undefined), probeReuse * (performance.now() - began)).unref(),
    );
    // Namespaces may lie outside the chroot.
    return {
      status,
      reports: withoutNamespaces(reports),
      resolved,
      lagging,
      isRootOpen,
      adminPorts: await this.#probes,
    };
  }

  /** Undefined if the ACL cannot be read. The page shows a lost session elsewhere. */
  #isRootOpen(): Promise<boolean | undefined> {
    return this.#link
      .client()
      .then((client) => client.getAcl(this.#link.chroot || '/', { timeout: queryTimeoutMs }))
      .then(
        ({ acl }) => isOpenToAll(acl),
        () => undefined,
      );
  }
}
