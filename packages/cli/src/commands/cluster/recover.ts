// corral cluster recover: gives an ensemble whose members have lost their votes a quorum again. It keeps no state of its
// own, so it can be interrupted, repeated, and run on one machine after another.

import type { Port } from '@corral/admin-client';
import { formatHostPort, formatZxid } from '@corral/protocol';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { allFailedError } from '../../admin-client/failures.ts';
import type { History, Vote } from '../../admin-client/votes.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, UsageError, advising } from '../../lib/exit-codes.ts';
import { printJson } from '../../lib/output.ts';
import { confirmed, lines } from '../../lib/verb.ts';
import { planRecovery, serverList, votersAmong } from './recovery-plan.ts';
import type { RecoveryPlan } from './recovery-plan.ts';
import { Survey } from './recovery-survey.ts';

export interface RecoverOptions {
  readonly admin?: string;
  readonly without: readonly number[];
  /** The limit for each wait, in milliseconds. */
  readonly wait: number;
  readonly dryRun?: boolean;
}

/** Timeout for runs that were started on the other machines at the same time. */
const concurrentRunsMs = 5000;

type Member = Vote & History;
type Plan = RecoveryPlan<Member>;

export class Recovery {
  readonly #options: RecoverOptions;
  readonly #globals: GlobalOptions;
  readonly #context: Context;
  readonly #survey: Survey;

  constructor(options: RecoverOptions, globals: GlobalOptions, context: Context) {
    this.#options = options;
    this.#globals = globals;
    this.#context = context;
    this.#survey = new Survey(options.admin, options.without, globals);
  }

  async run(): Promise<void> {
    this.#context.ignoreClosedStdout?.();
    const members = await this.#members();
    if (members === undefined) {
      const leader = await this.#leader(this.#survey.votes);
      return this.#finish(`server ${leader} leads: nothing to recover`, leader, []);
    }
    const plan = planRecovery(members);
    this.#print(...planText(members, plan, this.#options.without));
    const { ports, elsewhere } = await this.#reachable(plan);
    for (const [member, port] of ports) await this.#post(member, port, plan, true);
    if (this.#options.dryRun === true) {
      this.#print(...elsewhere);
      return this.#finish('nothing was changed', null, members, plan);
    }
    if (ports.size > 0) await this.#confirm(ports, plan);
    for (const [member, port] of ports) await this.#restore(member, port, plan);
    const isRestored = (): boolean => plan.restore.every(({ id }) => this.#survey.of(id)?.hasVote === true);
    if (elsewhere.length > 0 && !(await this.#survey.until(concurrentRunsMs, isRestored)))
      throw new CodedError('ConnectFailed', `no quorum yet:\n${elsewhere.join('\n')}`);
    const leader = await this.#leader(members);
    const zxid = formatZxid(plan.source.zxid);
    if (members.find(({ id }) => id === leader)?.zxid !== plan.source.zxid)
      throw new Error(`server ${leader} leads, but its history did not end at ${zxid} as planned: check the data`);
    return this.#finish(`server ${leader} leads with the history up to ${zxid}`, leader, members, plan);
  }

  /** Every member with its remaining history; undefined if there is a leader. */
  async #members(): Promise<Member[] | undefined> {
    const survey = this.#survey;
    const { without, wait } = this.#options;
    const seen = new Set<number>();
    const unseen = (): number[] => votersAmong(survey.votes).filter((id) => !seen.has(id) && !without.includes(id));
    // A member may be restarting, after an interrupted or concurrent run.
    const isComplete = await survey.until(this.#globals.timeout, () => {
      for (const { id } of survey.votes) seen.add(id);
      return survey.leader !== undefined || unseen().length === 0;
    });
    if (seen.size === 0)
      throw new CodedError('ConnectFailed', survey.failures.join('\n') || 'no member is left to ask');
    if (!isComplete) throw absentError(unseen(), survey.failures);
    const unread = (): number[] => [...seen].filter((id) => survey.of(id)?.history === undefined);
    if (!(await survey.until(wait, () => survey.leader !== undefined || unread().length + unseen().length === 0)))
      throw this.#timeout(`no history was reported by ${serverList([...unread(), ...unseen()])}`);
    if (survey.leader !== undefined) return undefined;
    return survey.votes.flatMap((vote) => {
      const { id, history } = vote;
      if (typeof history !== 'string') return history === undefined ? [] : [{ ...vote, ...history }];
      throw new Error(
        `server ${id} cannot restore its vote: ${history}. Fix that and restart it, or use --without ${id}`,
      );
    });
  }

  /** The AdminServers of the members that can be restored from this machine now, and advice for the others. */
  async #reachable(plan: Plan): Promise<{ ports: Map<Member, Port>; elsewhere: string[] }> {
    const { source, restore, isSourceFirst } = plan;
    const ports = new Map<Member, Port>();
    const elsewhere: string[] = [];
    for (const member of restore) {
      const port = await new AdminPorts(this.#globals).ofVoter(member);
      if (typeof port === 'string') elsewhere.push(port);
      else if (member === source || source.hasVote || ports.has(source) || !isSourceFirst) ports.set(member, port);
      else elsewhere.push(`server ${member.id} must wait for server ${source.id}. Then run this command here again`);
    }
    return { ports, elsewhere };
  }

  async #confirm(ports: ReadonlyMap<Member, Port>, { source }: Plan): Promise<void> {
    const members = [...ports.keys()];
    const target = { server: [...ports.values()].map(formatHostPort).join() };
    const question = `Restore the vote of ${serverList(members.map(({ id }) => id))} and accept this loss`;
    if (!(await confirmed(this.#context, { yes: this.#globals.yes, target }, question)))
      throw new UsageError('not confirmed, so nothing was changed');
    // The prompt may have been open for long.
    const now = await this.#members();
    if (now !== undefined && planRecovery(now).source.zxid !== source.zxid)
      throw new Error('the histories have changed, so no vote was restored: run this command again');
  }

  async #restore(member: Member, port: Port, plan: Plan): Promise<void> {
    const { id, startId } = member;
    const survey = this.#survey;
    const hasVote = (): boolean => survey.of(id)?.hasVote === true;
    if (survey.leader !== undefined || hasVote()) return;
    await this.#post(member, port, plan, false);
    const isBack = (): boolean => hasVote() || (survey.of(id)?.startId ?? startId) !== startId;
    if (!(await survey.until(this.#options.wait, isBack))) throw this.#timeout(`server ${id} has not restarted`);
    if (!hasVote() && survey.leader === undefined)
      throw new Error(`server ${id} has restarted without a vote: see its log`);
    this.#print(`server ${id} votes again`);
  }

  async #post(member: Member, port: Port, { source, epoch }: Plan, dryRun: boolean): Promise<void> {
    const role = member === source ? `epoch=${epoch}` : 'follow=true';
    const query = `zxid=${formatZxid(member.zxid)}&${role}&dry_run=${dryRun}`;
    const ports = new AdminPorts({ ...this.#globals, timeout: this.#options.wait });
    const result = await ports.ask<'restore_vote'>(port, `restore_vote?${query}`, { method: 'POST' });
    if (typeof result.answer?.server_id === 'number') return;
    const survey = this.#survey;
    const isNeedless = (): boolean => survey.leader !== undefined || survey.of(member.id)?.hasVote === true;
    if (!(await survey.until(0, isNeedless))) throw allFailedError([result]);
  }

  /** Waits until the voters among `members` serve under one leader. */
  async #leader(members: readonly Vote[]): Promise<number> {
    const survey = this.#survey;
    const voters = votersAmong(members).filter((id) => members.some((member) => member.id === id));
    const behind = (): number[] => voters.filter((id) => survey.of(id)?.leader !== survey.leader);
    if (await survey.until(this.#options.wait, () => survey.leader !== undefined && behind().length === 0))
      return survey.leader!;
    throw this.#timeout(
      survey.leader === undefined
        ? 'a quorum has votes, but no leader was elected'
        : `server ${survey.leader} leads, but ${serverList(behind())} did not follow`,
    );
  }

  #timeout(what: string): Error {
    const text = `${what} within ${this.#options.wait / 1000} s (--wait): see the logs, and run corral doctor`;
    return advising(new CodedError('OperationTimeout', text), 'doctor');
  }

  #print(...text: readonly string[]): void {
    this.#context[this.#globals.output === 'text' ? 'stdout' : 'stderr'].write(lines(text));
  }

  async #finish(text: string, leader: number | null, members: readonly Member[], plan?: Plan): Promise<void> {
    const { output } = this.#globals;
    if (output === 'text') return this.#print(text);
    await printJson(this.#context, output, {
      leader,
      source: plan?.source.id ?? null,
      restore: plan?.restore.map(({ id }) => id) ?? [],
      members: members.map(({ id, hasVote, zxid, losses }) => ({ id, hasVote, zxid: formatZxid(zxid), losses })),
    });
  }
}

const absentError = (ids: readonly number[], failures: readonly string[]): Error =>
  new CodedError(
    'ConnectFailed',
    [
      `no response from ${serverList(ids)}, which may have the most recent history. Start every voter and list it ` +
        `in --server, or give its history up with --without ${ids.join()}`,
      ...failures,
    ].join('\n'),
  );

function planText(members: readonly Member[], { source, restore }: Plan, without: readonly number[]): string[] {
  const step = (one: Member): string =>
    one.hasVote && one.isVoter
      ? 'has a vote'
      : restore.includes(one)
        ? 'will get its vote back'
        : 'will synchronize with the leader';
  const extent = ({ zxid }: Member): string => (zxid === 0 ? 'no transactions' : `history up to ${formatZxid(zxid)}`);
  const losses = [
    source.zxid === 0 ? 'ALL DATA: restore a backup instead' : `any transaction after ${formatZxid(source.zxid)}`,
    ...source.losses,
    ...members
      .filter(({ zxid }) => zxid > source.zxid)
      .map((one) => `the ${extent(one)} of server ${one.id}, which is superseded or does not match its digests`),
    ...without.map((id) => `whatever only server ${id} has`),
  ];
  return [
    ...members.map((one) => `server ${one.id} (${one.at}): ${extent(one)}; ${step(one)}`),
    `the ensemble continues with the history of server ${source.id}, and loses:`,
    ...losses.map((loss) => `  ${loss}`),
  ];
}
