// All `budget.*` settings. A tenant is an address or an identity, so a client belongs to several, and each pays in full.

import type { Identity } from '../acl/schemes.ts';
import { Budget, tenantItself } from './budget.ts';
import type { Debtor } from './budget.ts';

/** Requests or bytes per second; 0 means no limit. A tenant may use the budget of one second at once. */
export interface Budgets {
  readonly perAddress: number;
  readonly perIdentity: number;
  readonly bytesPerAddress?: number;
  readonly bytesPerIdentity?: number;
  /** What happens to a request above the budget. By default, it waits. */
  readonly mode?: 'refuse' | 'delay';
}

const kinds = [
  { setting: 'perAddress', of: 'address', unit: 'requests' },
  { setting: 'perIdentity', of: 'identity', unit: 'requests' },
  { setting: 'bytesPerAddress', of: 'address', unit: 'bytes' },
  { setting: 'bytesPerIdentity', of: 'identity', unit: 'bytes' },
] as const;

type Row = (typeof kinds)[number] & { readonly budget: Budget };

interface Client {
  readonly address: string;
  readonly identities: readonly Identity[];
}

/** A budget that a tenant has used up. `tenant` is an address, or `scheme:id`. */
export interface Exceeded {
  readonly setting: Row['setting'];
  readonly perSecond: number;
  readonly tenant: string;
}

export class TenantBudgets {
  /** The budgets that are set. */
  #rows: readonly Row[] = [];
  areSet = false;
  countBytes = false;
  /** True if a budget is set, and a request above it waits. */
  delay = false;

  /** Usage so far still counts against a budget that stays the same, unless the mode changes. */
  configure(budgets: Budgets | undefined): void {
    const delay = budgets?.mode !== 'refuse';
    const before = delay === this.delay ? this.#rows : [];
    this.#rows = kinds.flatMap((kind) => {
      const perSecond = budgets?.[kind.setting] ?? 0;
      const same = before.find(({ setting, budget }) => setting === kind.setting && budget.perSecond === perSecond);
      return perSecond === 0 ? [] : [same ?? { ...kind, budget: new Budget(perSecond) }];
    });
    this.areSet = this.#rows.length > 0;
    this.countBytes = this.#rows.some(({ unit }) => unit === 'bytes');
    this.delay = delay && this.areSet;
  }

  /** For the refusing mode: true if each tenant of the client has a request left, and owes no bytes. */
  haveRoom(client: Client, now: number): boolean {
    return this.#rows.every(({ of, unit, budget }) =>
      tenantsOf(client, of).every((tenant) =>
        unit === 'requests' ? budget.has(tenant, 1, now) : !budget.owes(tenant, tenantItself, now),
      ),
    );
  }

  /** The first of the client's budgets to which `debtor` owes. */
  owed(client: Client, debtor: Debtor, now: number): Exceeded | undefined {
    for (const { setting, of, budget } of this.#rows)
      for (const tenant of tenantsOf(client, of))
        if (budget.owes(tenant, debtor, now)) return { setting, perSecond: budget.perSecond, tenant };
    return undefined;
  }

  charge(client: Client, requests: number, bytes: number, now: number): void {
    const debtor = this.delay ? client : tenantItself;
    for (const { of, unit, budget } of this.#rows) {
      const amount = unit === 'requests' ? requests : bytes;
      if (amount > 0) for (const tenant of tenantsOf(client, of)) budget.charge(tenant, debtor, amount, now);
    }
  }

  closed(client: Client): void {
    for (const { of, budget } of this.#rows)
      for (const tenant of tenantsOf(client, of)) budget.bequeath(tenant, client);
  }

  sweep(now: number): void {
    for (const { budget } of this.#rows) budget.sweep(now);
  }
}

/** A superuser belongs to no tenant, and so is exempt. */
function tenantsOf({ address, identities }: Client, of: Row['of']): readonly string[] {
  if (identities.some(({ scheme }) => scheme === 'super')) return [];
  if (of === 'address') return [address];
  return identities.filter(({ scheme }) => scheme !== 'ip').map(({ scheme, id }) => `${scheme}:${id}`);
}
