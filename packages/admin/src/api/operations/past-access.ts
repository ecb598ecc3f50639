// The access policy for the caller of a request: revisions, change streams, logged transactions, audit events and other
// clients' watches. Past permissions come from a replayed tree, the present tree, or an ACL timeline.

import type { LastAcls, Verdict } from '@corral/history';
import { LiveAccess, TreeEvidence, mayReadLogs } from '@corral/member';
import type { Instant } from '@corral/member';
import type { Acl } from '@corral/protocol';
import { parentPath } from '@corral/protocol';
import type { Span } from '@corral/storage';
import type { Call } from '../context/call.ts';
import type { AclTimeline } from './acl-timeline.ts';
import { AclTimelines } from './acl-timelines.ts';

interface Write {
  readonly path: string;
  readonly data?: Uint8Array | null;
  readonly acl?: readonly Acl[];
}

export class PastAccess extends LiveAccess {
  readonly #call: Call;
  #mayReadNodes: boolean;
  #source: AclTimelines | undefined;
  #timelines: readonly AclTimeline[] = [];
  #lastAcls: Pick<LastAcls, 'stayedOpen'> | undefined;
  /** A verdict needed more than the present tree. */
  #neededTimeline = false;

  constructor(call: Call, top?: string) {
    super(call.host, call.caller.identities, top);
    this.#call = call;
    this.#mayReadNodes = call.caller.can().read;
  }

  /** A stream calls it after each read of the log. False if the caller may no longer read `top`. */
  refresh(): boolean {
    this.evidence = new TreeEvidence(this.#call.host, this.identities);
    this.#mayReadNodes = this.#call.caller.can().read;
    return this.#mayReadNodes && this.mayReadNow(this.top);
  }

  /** Reads the last ACLs of the nodes above and below `top` that were deleted after a zxid. Replays need them. */
  async loadLastAcls(top: string, after = 0): Promise<this> {
    const upTo = this.evidence.lastClosing;
    this.#lastAcls =
      after < upTo
        ? await (this.#source ??= AclTimelines.of(this.#call, top)).lastAcls({ after, upTo }, this.#call)
        : { stayedOpen: () => true };
    return this;
  }

  /** Runs `work`, which judges writes of a gapless range. It runs again if the files had to be read for that. */
  async judging<T>(span: Span, work: () => Promise<T>): Promise<T> {
    [this.#timelines, this.#lastAcls, this.lastResort] = [[], undefined, undefined];
    if (!this.#neededTimeline) {
      const result = await work();
      if (!this.#neededTimeline) return result;
    }
    const { caller, facts, host } = this.#call;
    this.#timelines = await (this.#source ??= AclTimelines.of(this.#call, this.top)).covering(span, this.#call);
    await this.loadLastAcls(this.top, span.after);
    // Such a caller could download the raw log, and no known ACL denies it.
    if (facts.config.adminSnapshotEnabled && this.evidence.openAfter < Infinity && span.after >= host.restoredAt)
      this.lastResort = mayReadLogs(this.identities, caller.files) || undefined;
    this.#neededTimeline = false;
    return work();
  }

  /** How much of a logged write at or below `top` the caller sees. Call it within `judging`. */
  judge({ path, data, acl }: Write, at: Instant): 'all' | 'path' | 'denied' | 'unknown' {
    if (!this.#mayReadNodes) return 'denied';
    const own = (): Verdict =>
      this.seesValue(
        path,
        this.wasReadable(path, at, acl) && this.stayedOpen(path, at.zxid),
        data === undefined ? undefined : { data, mzxid: at.zxid },
      );
    const isNamed = path === this.top && path !== '/';
    const found = isNamed ? this.couldRead(parentPath(path), at) || own() : this.couldFindAt(path, at);
    if (found !== true) return found === false ? 'denied' : 'unknown';
    return data !== undefined && own() === true ? 'all' : 'path';
  }

  seesAllFrom(zxid: number): boolean {
    return this.#mayReadNodes && this.isAllOpenFrom(zxid);
  }

  protected override lastAclAllows(path: string, zxid: number): Verdict {
    this.#neededTimeline = true;
    return this.#lastAcls?.stayedOpen(path, zxid);
  }

  protected override permissionsAt(zxid: number): AclTimeline | undefined {
    this.#neededTimeline = true;
    return this.#timelines.find(({ after, upTo }) => after < zxid && zxid <= upTo);
  }
}
