// The warnings of a plan: properties that it cannot preserve or check, and its effects on other clients.

import { listText } from './goal.ts';
import type { Warning } from './goal.ts';

const texts: Readonly<Record<Warning['reason'], (paths: string) => string>> = {
  types: (paths) =>
    `any TTL or container node becomes persistent in ${paths}: only a move keeps these types, and only if the server tells them`,
  counterUnknown: (paths) =>
    `the source has no sequence counter for ${paths}; if the numbered children are sequential, their numbers may be issued again`,
  counterLarge: (paths) =>
    `the sequence counter of ${paths} is left out, so used numbers may be issued again; --large-counters advance raises it`,
  counterRefused: (paths) =>
    `the sequence counter of ${paths} is left out, because this client may not raise it; used numbers may be issued again`,
  closed: (paths) => `creates below ${paths} get NoAuth until the sequence counter is back`,
  open: (paths) =>
    `this client cannot block creates below ${paths}, so used numbers may be issued until the sequence counter is back`,
  quota: (paths) => `the writes exceed the hard quota of ${paths}; with enforceQuota, they stop halfway`,
  quotaUnknown: (paths) =>
    `the quotas at and below ${paths} cannot be read; if a hard quota is enforced there, the writes may stop halfway`,
  unchecked: () => 'the server has not checked this plan, because this client may not write (NoAuth)',
};

export const warningText = ({ reason, paths }: Warning): string => texts[reason](listText(paths));

/** No warning if there are no paths. */
export const warningOf = (reason: Warning['reason'], paths: readonly string[]): Warning[] =>
  paths.length === 0 ? [] : [{ reason, paths }];
