// `corral restore` without --at. In doubt it asks in a terminal, and elsewhere prints a command for each answer.

import { HistoryError, listText, recoveryOf, zxidSince } from '@corral/history';
import type { Recovery } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import { UsageError, advising } from '../../../lib/exit-codes.ts';
import { linesOf } from '../../../lib/lines.ts';
import { serverText } from '../../../lib/server-text.ts';
import { warn } from '../../../lib/user-input.ts';
import { lines } from '../../../lib/verb.ts';
import { gapText } from '../listing.ts';
import { revert } from '../revert.ts';
import type { Revert } from '../revert.ts';
import { loginReminder } from '../../../connection/advice.ts';
import { Chroot, withHistory } from '../source.ts';
import type { History } from '../source.ts';
import { answered, commandLines, excludingRest, including, recreatedWays, restoreCommand } from './choices.ts';
import type { RestoreFlags, Restoring, Ways } from './choices.ts';
import { RecoveryReport } from './report.ts';

type Ask = (question: string) => Promise<string>;

/** Abandons a plan, because the user's answer has changed the options. */
class Answered extends Error {
  readonly flags: RestoreFlags;

  constructor(flags: RestoreFlags) {
    super('the options have changed');
    this.flags = flags;
  }
}

export async function recover(given: Restoring, path: string): Promise<void> {
  const { flags, globals, context } = given;
  const answers = linesOf(context.stdin);
  const ask: Ask = async (question) => {
    context.stderr.write(`${question} `);
    const answer = await answers.next();
    return answer.done === true ? '' : answer.value.trim().toLowerCase();
  };
  const asks = context.stdin.isTTY === true && !globals.yes && flags.dryRun !== true && globals.output === 'text';
  const attempt = (invocation: Restoring): Promise<void> =>
    revert(invocation, (history) => find(invocation, history, path, asks ? ask : undefined)).catch((error: unknown) => {
      if (!(error instanceof Answered)) throw error;
      context.stderr.write('\n');
      return attempt({ ...invocation, flags: error.flags });
    });
  await attempt(given).finally(() => answers.return(undefined));
}

const unconfirmed = (): Error => new UsageError('not confirmed, so nothing was changed');

/** A problem, and a command for each way to go on. */
const withCommands = (invocation: Restoring, { top }: Recovery, problem: string, ways: Ways): string =>
  [problem, ...commandLines(invocation, top, ways), ...loginReminder(invocation.globals.target)].join('\n');

/** Lets each question also be answered with a choice from the timeline. */
function withChoices(ask: Ask, { flags, context }: Restoring, recovery: Recovery, report: RecoveryReport): Ask {
  const { leftOut, deleters } = recovery;
  if (leftOut.length === 0) return ask;
  const forms = [
    'numbers (1 3-5)',
    leftOut.some(({ onward }) => onward) && '"since N" (N and all newer ones, unless consumed)',
    leftOut.some(({ whole }) => whole) && '"whole N" (all its pieces)',
    deleters.length > 0 && '"only N" (instead of this plan)',
  ];
  return async (question) => {
    for (;;) {
      const answer = await ask(`To choose entries: ${forms.filter(Boolean).join(', ')}.\n${question}`);
      const chosen = answered(flags, answer, leftOut);
      if (chosen !== undefined) throw new Answered(chosen);
      if (answer !== 'list') return answer;
      context.stderr.write(lines(report.timeline(true, true)));
    }
  };
}

async function find(given: Restoring, history: History, path: string, askLine: Ask | undefined): Promise<Revert> {
  const since = await zxidSince(history.archive, given.flags.since);
  const recovery = await recoveryOf(history.archive, { ...given.flags, path, since });
  // Later commands must mean the same delete, whatever is deleted until then.
  const invocation = { ...given, flags: { ...given.flags, deletion: recovery.deletion } };
  const report = await RecoveryReport.of(invocation, history, recovery);
  const ask = askLine && withChoices(askLine, invocation, recovery, report);
  history.hideProgress();
  checkGaps(invocation, recovery);
  if (recovery.deleters.length === 0) return askForDelete(invocation, recovery, report, ask);
  const question = openQuestion(invocation.flags, recovery);
  return {
    title: report.title,
    notes: (isEmpty) => [
      ...report.recreated,
      ...report.timeline(ask !== undefined && (!isEmpty || question !== undefined)),
    ],
    json: report.json,
    result: report.result,
    goal: recovery,
    path,
    lostEphemerals: recovery.lostEphemerals,
    against: recovery.against,
    command: restoreCommand(invocation, path),
    settle: question && (() => settle(invocation, recovery, question, ask)),
    confirm: ask && (async (text) => /^y(es)?$/.test(await ask(`${serverText(given.globals.target)}: ${text}? [y/N]`))),
    verify: (plannedAt) => withHistory(invocation, (newer) => verify(invocation, recovery, newer, plannedAt)),
  };
}

function checkGaps(invocation: Restoring, recovery: Recovery): void {
  const { flags, globals, context } = invocation;
  const gaps = recovery.gaps.map(gapText);
  if (gaps.length > 0 && flags.allowGaps !== true) {
    const shown = new Chroot(globals).shown(recovery.top);
    const problem = [...gaps, `they may include deletes at or below ${shown}; try another member or --backup`];
    const ways = { 'to restore what is known': { allowGaps: true } };
    throw new HistoryError('gap', withCommands(invocation, recovery, problem.join('\n'), ways));
  }
  for (const gap of gaps) warn(context, gap);
}

async function askForDelete(
  { globals, context }: Restoring,
  { top, leftOut, unclear, needsChoice }: Recovery,
  report: RecoveryReport,
  ask: Ask | undefined,
): Promise<never> {
  const shown = new Chroot(globals).shown(top);
  if (leftOut.length === 0)
    throw new HistoryError(
      'notFound',
      `the retained history has no delete of ${shown}, nor of a missing node below it; name a moment with --at`,
    );
  context.stderr.write(lines(report.timeline(ask !== undefined)));
  const why = unclear ?? 'no delete is chosen';
  if (ask !== undefined) {
    context.stderr.write(lines([`There is no default, because ${why}.`]));
    await ask('Which deletes should be reverted?');
    throw unconfirmed();
  }
  const problem = `it is unclear which delete at or below ${shown} to revert, because ${why}`;
  throw new HistoryError(
    needsChoice ? 'conflict' : 'notFound',
    `${problem}; nothing was changed, so run one of the commands above`,
  );
}

/** A decision that the plan still needs. */
interface Question {
  readonly text: string;
  readonly answers: Ways;
  /** The error for a script. Without it the plan is written, and `verify` raises the question. */
  readonly refusal?: { readonly problem: string; readonly ways: Ways };
}

function openQuestion(flags: RestoreFlags, { leftOut, doubles, kept }: Recovery): Question | undefined {
  const undecided = leftOut.filter(({ doubt }) => doubt !== undefined);
  if (undecided.length > 0) {
    const all = including(flags, undecided);
    const none = excludingRest(flags);
    const hasRecreated = kept.length + doubles.length > 0;
    const ways = {
      'to revert them too': all,
      ...((hasRecreated || undecided.some(({ wasRecreated }) => wasRecreated)) && recreatedWays('with them', all)),
      'to leave them out': none,
      ...(hasRecreated && recreatedWays('without them', none)),
    };
    return {
      text: 'Which of the deletes in doubt should be reverted too?',
      answers: { all, none },
      refusal: { problem: 'the deletes in doubt may belong to this one', ways },
    };
  }
  if (doubles.length > 0 && flags.prefer === undefined) {
    const older: RestoreFlags = { ...flags, prefer: 'older' };
    const newer: RestoreFlags = { ...flags, prefer: 'newer' };
    const ways = {
      'for their older state': older,
      ...(kept.length > 0 && recreatedWays('the same', older)),
      'for their newer state': newer,
    };
    return {
      text: 'To which state should the paths return that were deleted twice?',
      answers: { older, newer },
      refusal: { problem: 'some paths were deleted twice (corral history shows their values)', ways },
    };
  }
  if (kept.length === 0 || flags.keepRecreated === true || flags.overwrite === true) return undefined;
  return {
    text: 'Keep the recreated nodes, or overwrite them with their deleted data and ACLs?',
    answers: { keep: { ...flags, keepRecreated: true }, overwrite: { ...flags, overwrite: true } },
  };
}

async function settle(
  invocation: Restoring,
  recovery: Recovery,
  question: Question,
  ask: Ask | undefined,
): Promise<void> {
  const { text, answers, refusal } = question;
  if (ask !== undefined) {
    const answer = await ask(`${text} [${Object.keys(answers).join('/')}]`);
    throw Object.hasOwn(answers, answer) ? new Answered(answers[answer]) : unconfirmed();
  }
  if (refusal === undefined) return;
  const problem = `${refusal.problem}, so nothing was changed`;
  throw advising(new HistoryError('conflict', withCommands(invocation, recovery, problem, refusal.ways)), 'history');
}

async function verify(
  invocation: Restoring,
  recovery: Recovery,
  { archive }: History,
  plannedAt: number,
): Promise<void> {
  const { flags, globals } = invocation;
  const chroot = new Chroot(globals);
  const kept = (await recovery.verify(archive)).map((path) => chroot.shown(path));
  if (!recovery.reachedTop && archive.lastZxid < plannedAt && flags.allowGaps !== true) {
    const problem = `the known nodes are back, but the delete may have continued after ${formatZxid(archive.lastZxid)}, where this history ends; use a newer history`;
    throw new HistoryError(
      'gap',
      withCommands(invocation, recovery, problem, { 'to accept that': { allowGaps: true } }),
    );
  }
  if (kept.length === 0 || flags.keepRecreated === true) return;
  const problem = `the chosen nodes are back, but these were recreated with other data or another ACL: ${listText(kept)}`;
  const ways = { 'to keep them': { keepRecreated: true }, 'to overwrite them': { overwrite: true } };
  throw new HistoryError('conflict', withCommands(invocation, recovery, problem, ways));
}
