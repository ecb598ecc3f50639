// Limits of a recorded run. Its scenario may come from an untrusted link, so time and memory must be bounded.

import { plainKnobs } from '../knobs/knobs.ts';
import { readBoot } from '../scenario/boot.ts';
import { ScenarioError, statementsOf } from '../scenario/script.ts';

export const labLimits = {
  /** Maximum number of events and statements in one run. */
  moments: 100_000,
  /** Maximum characters in a scenario, not counting comments. */
  scenario: 16_000,
  /** Maximum characters in one statement. */
  statement: 200,
  /** Largest number in a statement, except for seeds, `counterMax` and `put` arguments. */
  number: 1_000_000,
  /** Maximum bytes that one statement writes. */
  bytes: 20_000,
  /** Maximum writes in an `old` statement, which generates the data of another ensemble. */
  oldWrites: 100,
  clients: 12,
} as const;

/** Throws a ScenarioError if a statement exceeds a limit. */
export function checkSize(text: string): void {
  const refuse = (problem: string): never => {
    throw new ScenarioError(0, `"${text.length > 40 ? `${text.slice(0, 40)}…` : text}": ${problem}`);
  };
  if (text.length > labLimits.statement)
    refuse(`in a scenario, a statement has at most ${labLimits.statement} characters`);
  const numbers = text.replace(/\bseed=\d{1,15}\b|\bcounterMax=\d+|\bput \S+/g, '').match(/\d+/g) ?? [];
  if (numbers.some((number) => Number(number) > labLimits.number))
    refuse(`in a scenario, a number is at most ${labLimits.number}`);
  const [, count, bytes] = /(?:puts|creates) (\d+) of (\d+) bytes/.exec(text) ?? [];
  if (Number(count) * Number(bytes) > labLimits.bytes) refuse(`a statement writes at most ${labLimits.bytes} bytes`);
  const [, writes] = /\bold [A-I] (\d+)/.exec(text) ?? [];
  if (Number(writes) > labLimits.oldWrites) refuse(`the "old" statement allows at most ${labLimits.oldWrites} writes`);
}

/** Splits a scenario into statements. Throws a ScenarioError for a loop, a second boot or an exceeded limit. */
export function statementsIn(text: string): string[] {
  const tooLong = new ScenarioError(
    0,
    `the scenario is longer than ${labLimits.scenario} characters; play it from a file with corral sim --scenario`,
  );
  if (text.length > 4 * labLimits.scenario) throw tooLong;
  const statements = text.split(/\r?\n/).flatMap((line) => statementsOf(line, 0).map((statement) => statement.text));
  if (statements.join(';').length > labLimits.scenario) throw tooLong;
  for (const statement of statements) checkSize(statement);
  if (
    statements.some(
      (statement, at) => /^(for|end)\b/.test(statement) || (at > 0 && /^(boot|cluster)\b/.test(statement)),
    )
  )
    throw new ScenarioError(
      0,
      'only one ensemble can be shown; play loops and several boots from a file with corral sim --scenario',
    );
  checkWrites(statements);
  return statements;
}

/** A write takes at least this many events on each server of its quorum. */
export const eventsPerReplica = 5;

/** Rejects writes that cannot fit into a run. Finding that out by running them would take many seconds. */
function checkWrites(statements: readonly string[]): void {
  const writes = statements.reduce((sum, text) => sum + Number(/^(?:puts|creates) (\d+)/.exec(text)?.[1] ?? 0), 0);
  const writesMax = Math.floor(labLimits.moments / (eventsPerReplica * smallestQuorum(statements)));
  if (writes > writesMax)
    throw new ScenarioError(
      0,
      `the scenario has ${writes} writes, but a run has at most ${labLimits.moments} events; ` +
        'play it from a file with corral sim --scenario',
    );
}

function smallestQuorum(statements: readonly string[]): number {
  const knobs = readBoot(statements[0] ?? '', 0, plainKnobs)?.knobs;
  // With weights, or after a reconfiguration, a single server may be a quorum.
  if (knobs === undefined || knobs.groups > 0 || statements.some((text) => /\breconfig /.test(text))) return 1;
  return Math.floor(knobs.voters / 2) + 1;
}
