// Runs Corral on a configuration, and checks it against what Apache did.

import assert from 'node:assert/strict';
import type { Configuration } from './generate.ts';
import { Installation } from './installation.ts';
import type { Verdicts } from './installation.ts';

/** Servers that must serve get any time they need. Those that must not are watched for a while. */
const timeoutFor = (mustServe: boolean): number => (mustServe ? 180_000 : 10_000);

export async function apacheVerdicts(configuration: Configuration, files: string): Promise<Verdicts> {
  const { expected } = configuration;
  await using apache = await Installation.of('apache', configuration, files);
  const verdicts = await apache.verdicts(timeoutFor(expected !== 'neither' && expected !== 'any'));
  if (expected !== 'any')
    assert.equal(verdicts === null, expected === 'neither', `Apache was not expected to do this:\n${apache.log}`);
  return verdicts;
}

export async function compare(configuration: Configuration, files: string, wanted: Verdicts): Promise<void> {
  const { expected, base } = configuration;
  if (expected === 'any' && wanted === null) return;
  await using corral = await Installation.of('corral', configuration, files);
  if (!['same', 'any', 'neither'].includes(expected)) return await checkRefusal(corral, configuration, wanted!);
  if (wanted !== null && base.startsWith('member'))
    assert.doesNotMatch(await corral.command('doctor --config'), /PROBLEM/);
  const verdicts = await corral.verdicts(timeoutFor(wanted !== null));
  assert.ok(verdicts !== null || wanted === null, `only Apache serves:\n${corral.log}`);
  assert.deepEqual(verdicts, wanted);
  if (configuration.text.includes('!clientPort'))
    assert.match(await corral.command('health'), /^(standalone|leader|follower)\n$/);
}

/** The difference is real, and both commands announce it: as a problem if Corral does not serve, and else as a note. */
async function checkRefusal(
  corral: Installation,
  { text, expected }: Configuration,
  wanted: NonNullable<Verdicts>,
): Promise<void> {
  const reports = [await corral.command('doctor --config'), await corral.command('migrate check --config')];
  const isProblem = reports[0].includes('PROBLEM');
  const verdicts = await corral.verdicts(timeoutFor(!isProblem));
  assert.equal(verdicts === null, isProblem, `doctor was wrong:\n${reports[0]}\n${corral.log}`);
  assert.notDeepEqual(verdicts, wanted);
  const subject = expected === 'overlooked' ? text.split('=')[0] : 'expired';
  const finding = new RegExp(isProblem ? '^PROBLEM +(.*)' : `^note +(.*${subject}.*)`, 'm').exec(reports[0])?.[1];
  assert.ok(finding !== undefined && reports[1].includes(finding), `not announced:\n${reports.join('\n')}`);
  if (expected === 'overlooked') return;
  for (const [name, verdict] of Object.entries(verdicts ?? {}))
    assert.ok([wanted[name], 'refused'].includes(verdict), name);
}
